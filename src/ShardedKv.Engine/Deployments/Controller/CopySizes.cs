using ShardedKv.Actors.Status;

namespace ShardedKv.Engine.Deployments;

/// <summary>Compares the bytes that a shard's copy has received with the size of the shard.</summary>
internal static class CopySizes
{
    /// <summary>A stored key has a prefix of 18 bytes. A copied row has about 8 bytes of framing instead.</summary>
    private const int BytesSavedPerKey = 10;

    /// <summary>Estimates the bytes that the shard's copy will have received when it has caught up.</summary>
    /// <returns>Null if the shard's size is unknown.</returns>
    public static long? Total(ShardRow shard) => shard.Bytes is { } bytes
        ? Math.Max(shard.Copy?.Bytes ?? 0, bytes - (BytesSavedPerKey * (shard.Keys ?? 0)))
        : null;

    /// <summary>A copy that has caught up is complete, even if a new leader has counted only its last part.</summary>
    public static long Done(ShardRow shard) =>
        (shard.Copy is { IsClose: true } ? Total(shard) : null) ?? shard.Copy?.Bytes ?? 0;
}
