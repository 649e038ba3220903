namespace ShardedKv.Engine.Snapshots;

/// <summary>Fetches one snapshot, chunk by chunk, from a replica that keeps nothing of who fetches (<see cref="FetchPlan"/>). Pure: who carries it out stages what comes, and tells
/// at once whether it was sound.</summary>
internal sealed class SnapshotFetch(FetchOptions options)
{
    private readonly FetchPlan plan = new(options);

    // Null until the manifest is there.
    private int? chunks;
    private int next;

    /// <param name="fetches">As <see cref="FetchPlan.Fetches"/>.</param>
    public void ShareAmong(int fetches) => plan.Fetches = fetches;

    public FetchEffect Start() => new FetchEffect.Ask(plan.Start());

    /// <summary>Of this snapshot, from its source. What comes late, twice or before its turn is passed over.</summary>
    /// <returns>Null: nothing to do.</returns>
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

    /// <summary>The manifest is sound, and names so many chunks.</summary>
    public FetchEffect? Begun(int count)
    {
        chunks = count;
        return GoOn(plan.Manifest(count));
    }

    public FetchEffect? Added()
    {
        next++;
        return GoOn(plan.Took());
    }

    /// <summary>A chunk, or the manifest, fails its checksum.</summary>
    /// <param name="what">In words, for the reason of a failure.</param>
    public FetchEffect Damaged(string what) => plan.Damaged(out var question)
        ? new FetchEffect.Ask(question!)
        : new FetchEffect.Fail($"more than {options.DamagedMax} chunks failed their checksums, most recently {what}");

    /// <summary>Every <see cref="FetchOptions.Retry"/>.</summary>
    /// <param name="mayBeQueued">As in <see cref="FetchPlan.Due"/>.</param>
    public FetchEffect? Due(bool mayBeQueued = false) => plan.Due(out var question, mayBeQueued)
        ? AskFor(question)
        : new FetchEffect.Fail(
            $"the source replica did not answer {options.TriesMax} requests, sent at intervals of {options.Retry}");

    private FetchEffect? GoOn(SnapshotStep? question) => next == chunks ? FetchEffect.Finish.Instance : AskFor(question);

    private static FetchEffect.Ask? AskFor(SnapshotStep? question) => question is null ? null : new FetchEffect.Ask(question);
}
