namespace ShardedKv.Engine.Snapshots;

/// <summary>Fetches one snapshot from another replica, chunk by chunk and in order; see
/// <see cref="FetchPlan"/>.</summary>
/// <remarks>The class does no I/O. The caller begins with <see cref="Start"/>, and performs each returned effect. After
/// staging the manifest or a chunk, it reports at once whether the data was intact, by <see cref="Begun"/>,
/// <see cref="Added"/> or <see cref="Damaged"/>.</remarks>
internal sealed class SnapshotFetch(FetchOptions options)
{
    private readonly FetchPlan plan = new(options);

    // Null until the manifest has been accepted.
    private int? chunks;
    private int next;

    /// <param name="fetches">The number of snapshots that the node is fetching, including this one.</param>
    public void ShareAmong(int fetches) => plan.Fetches = fetches;

    public FetchEffect Start() => new FetchEffect.Ask(plan.Start());

    /// <summary>Handles an answer from the source. Duplicates and chunks that arrive out of order are
    /// ignored.</summary>
    /// <returns>The effect to perform, or null if there is none.</returns>
    public FetchEffect? Receive(SnapshotStep step)
    {
        switch (step)
        {
            case SnapshotStep.Manifest manifest when chunks is null:
                return new FetchEffect.Begin(manifest.Bytes);
            case SnapshotStep.Chunk chunk when next < chunks && chunk.Number == next:
                return new FetchEffect.Add(chunk.Number, chunk.Record);
            case SnapshotStep.NotYet:
                plan.NotYet();
                return null;
            case SnapshotStep.Gone:
                return new FetchEffect.Fail("the source replica no longer has the snapshot");
            default:
                return null;
        }
    }

    /// <summary>Call when the manifest is intact and lists <paramref name="count"/> chunks.</summary>
    public FetchEffect? Begun(int count)
    {
        chunks = count;
        return FinishOrRequest(plan.Manifest(count));
    }

    public FetchEffect? Added()
    {
        next++;
        return FinishOrRequest(plan.ChunkStaged());
    }

    /// <summary>Call when a chunk or the manifest fails its checksum.</summary>
    /// <param name="what">A description of the damaged part, for the failure message.</param>
    public FetchEffect Damaged(string what) => plan.Damaged(out var question)
        ? new FetchEffect.Ask(question!)
        : new FetchEffect.Fail($"more than {options.DamagedMax} chunks failed their checksums, most recently {what}");

    /// <summary>Checks for a timeout. Call once per <see cref="FetchOptions.Retry"/>.</summary>
    /// <param name="mayBeQueued">Whether the answer may be waiting behind the chunks of other fetches.</param>
    public FetchEffect? CheckTimeout(bool mayBeQueued = false) => plan.CheckTimeout(out var question, mayBeQueued)
        ? AskFor(question)
        : new FetchEffect.Fail(
            $"the source replica did not answer {options.TriesMax} requests, sent at intervals of {options.Retry}");

    private FetchEffect? FinishOrRequest(SnapshotStep? question) =>
        next == chunks ? FetchEffect.Finish.Instance : AskFor(question);

    private static FetchEffect.Ask? AskFor(SnapshotStep? question) =>
        question is null ? null : new FetchEffect.Ask(question);
}
