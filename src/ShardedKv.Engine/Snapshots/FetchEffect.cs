namespace ShardedKv.Engine.Snapshots;

/// <summary>An action that a <see cref="SnapshotFetch"/> asks its caller to perform. The nested records are its only
/// cases.</summary>
internal abstract record FetchEffect
{
    private FetchEffect()
    {
    }

    /// <summary>Send the request to the source replica.</summary>
    internal sealed record Ask(SnapshotStep Question) : FetchEffect;

    /// <summary>Start staging the snapshot with this manifest, and then call <see cref="SnapshotFetch.Begun"/> or
    /// <see cref="SnapshotFetch.Damaged"/>.</summary>
    internal sealed record Begin(ReadOnlyMemory<byte> Manifest) : FetchEffect;

    /// <summary>Add the chunk to the staged snapshot, and then call <see cref="SnapshotFetch.Added"/> or
    /// <see cref="SnapshotFetch.Damaged"/>.</summary>
    internal sealed record Add(int Number, ReadOnlyMemory<byte> Record) : FetchEffect;

    /// <summary>All chunks have arrived, and the fetch is complete.</summary>
    internal sealed record Finish : FetchEffect
    {
        public static readonly Finish Instance = new();
    }

    /// <summary>The fetch has failed. Discard what has been staged.</summary>
    internal sealed record Fail(string Reason) : FetchEffect;
}
