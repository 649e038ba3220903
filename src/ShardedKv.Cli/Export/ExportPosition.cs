namespace ShardedKv.Cli.Export;

/// <summary>How far an export has come.</summary>
/// <param name="LastKey">The last key that is completely written; null before the first.</param>
/// <param name="Bytes">Of the keys and values so far.</param>
internal sealed record ExportPosition(byte[]? LastKey, long Keys, long Bytes)
{
    public static ExportPosition Beginning { get; } = new(null, 0, 0);
}
