namespace ShardedKv.Engine.Snapshots;

/// <summary>What a fetch needs done. Closed.</summary>
internal abstract record FetchEffect
{
    private FetchEffect()
    {
    }

    /// <summary>Ask the source.</summary>
    internal sealed record Ask(SnapshotStep Question) : FetchEffect;

    /// <summary>Begin to stage; then tell Begun, or Damaged.</summary>
    internal sealed record Begin(ReadOnlyMemory<byte> Manifest) : FetchEffect;

    /// <summary>Add the chunk to what is staged; then tell Added, or Damaged.</summary>
    internal sealed record Add(int Number, ReadOnlyMemory<byte> Record) : FetchEffect;

    /// <summary>All chunks are there. The fetch ends.</summary>
    internal sealed record Finish : FetchEffect
    {
        public static readonly Finish Instance = new();
    }

    /// <summary>Drop what is staged. The fetch ends.</summary>
    internal sealed record Fail(string Reason) : FetchEffect;
}
