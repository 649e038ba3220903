namespace ShardedKv.Engine.Entities;

/// <summary>The values that <see cref="EntityRules"/> read and write. A read sees the writes before it.</summary>
internal interface IEntityRows
{
    bool TryGet(byte[] key, out ReadOnlyMemory<byte> value);

    void Put(byte[] key, ReadOnlyMemory<byte> value);

    /// <summary>The key need not exist.</summary>
    void Delete(byte[] key);

    /// <summary>Whether an upload is complete, and has not expired.</summary>
    bool HasUpload(byte[] key);

    /// <summary>Removes the time to live of an upload that exists.</summary>
    void KeepUpload(byte[] key);
}
