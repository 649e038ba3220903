using ShardedKv.Storage.Files;

namespace ShardedKv.Storage;

/// <summary>The message names the path and what to do.</summary>
public sealed class DataDirectoryException : Exception
{
    public DataDirectoryException(DataDirectoryRefusal kind, string path, string reason, string remedy, Exception? inner = null)
        : base($"Data directory '{path}': {reason}. {remedy}", inner)
    {
        Kind = kind;
        Path = path;
        Reason = reason;
        Remedy = remedy;
    }

    public DataDirectoryRefusal Kind { get; }

    /// <summary>The directory, or the file in it that is at fault.</summary>
    public string Path { get; }

    /// <summary>Without path and remedy.</summary>
    public string Reason { get; }

    public string Remedy { get; }

    /// <summary>The disk has no room: the same succeeds once there is some.</summary>
    public bool IsDiskFull => FullDisk.IsMeantBy(InnerException);

    internal static DataDirectoryException Damaged(string path, string reason, Exception? inner = null) => new(
        DataDirectoryRefusal.Damaged,
        path,
        reason,
        "Do not repair it by hand: remove this node from the cluster, then let it join with an empty directory",
        inner);
}
