namespace ShardedKv.Storage.Directories;

/// <summary>Why a store was withdrawn, as far as it decides whether the store may be used again.</summary>
internal enum WithdrawalCause
{
    /// <summary>A cause that the store's files do not show, such as a state that differs from the group's.</summary>
    Other,

    /// <summary>The store's files were damaged, and may have been put right since.</summary>
    Damage,

    /// <summary>The <c>skv repair</c> of a version before RocksDB stores has made the mark. That one does not check
    /// the directory's format, and takes a store that is a directory for a missing file.</summary>
    Mistake,
}
