using ShardedKv.Raft;

namespace ShardedKv.Engine.Snapshots;

/// <summary>Decides which chunks of a snapshot to request next, with a sliding window, and when to give up. The class
/// does no I/O.</summary>
/// <remarks>The source keeps no state for a fetch, so after a lost connection the fetch simply continues from the first
/// missing chunk. A stream with a position at the source would need both ends to agree on that position after every
/// lost connection.</remarks>
internal sealed class FetchPlan(FetchOptions options)
{
    /// <summary>The window is widened to the number of chunks that arrive in this time. That is more than a
    /// long-distance link has in flight, and on a slow link other traffic waits no longer than this.</summary>
    private static readonly TimeSpan WindowTime = TimeSpan.FromMilliseconds(500);

    private int? chunks;
    private int next;
    private int asked;
    private int damaged;
    private int retriesWithoutAnswer;
    private bool heard;
    private bool isBeingMade;

    // The next chunk at the last call of Due, and the number of chunks staged between that call and the one before.
    private int nextAtLastCheck;
    private int stagedInLastInterval;

    /// <summary>How many snapshots the node is fetching, this one included.</summary>
    public int Fetches { get; set; } = 1;

    /// <summary>Returns the first request, which asks for the manifest.</summary>
    public SnapshotStep Start() => RequestMissing();

    /// <summary>Records that the manifest has arrived. A duplicate is ignored.</summary>
    /// <returns>The first request for chunks, or null if none is needed.</returns>
    public SnapshotStep? Manifest(int count)
    {
        if (chunks is not null)
        {
            return null;
        }

        chunks = count;
        RecordAnswer();
        return count > 0 ? RequestMissing() : null;
    }

    /// <summary>Records that the source is still making the snapshot. The request is repeated for as long as the source
    /// says so.</summary>
    public void NotYet()
    {
        RecordAnswer();
        isBeingMade = true;
    }

    /// <summary>Records that the next chunk has been staged.</summary>
    /// <returns>A request for more chunks, or null if enough are in flight.</returns>
    public SnapshotStep? ChunkStaged()
    {
        RecordAnswer();
        next++;
        var wanted = Wanted;

        // Request chunks in batches of at least half the narrowest window.
        if (asked - next > Window - ((options.WindowChunks + 1) / 2) || asked >= wanted)
        {
            return null;
        }

        var question = new SnapshotStep.AskChunks(asked, wanted - asked);
        asked = wanted;
        return question;
    }

    /// <summary>Records that a chunk or the manifest has failed its checksum.</summary>
    /// <returns>False if that has happened too often, so that the fetch must fail.</returns>
    public bool Damaged(out SnapshotStep? question)
    {
        damaged++;
        var goesOn = damaged <= options.DamagedMax;
        question = goesOn ? RequestMissing() : null;
        return goesOn;
    }

    /// <summary>Checks for a timeout. Call once per <see cref="FetchOptions.Retry"/>.</summary>
    /// <param name="question">The request to repeat, if any.</param>
    /// <param name="mayBeQueued">Whether the answer may be waiting behind the chunks of other fetches.</param>
    /// <returns>False if the source has been silent for too long.</returns>
    public bool CheckTimeout(out SnapshotStep? question, bool mayBeQueued = false)
    {
        question = null;
        (stagedInLastInterval, nextAtLastCheck) = (next - nextAtLastCheck, next);
        if (heard || (mayBeQueued && !isBeingMade))
        {
            heard = false;
            return true;
        }

        retriesWithoutAnswer++;
        isBeingMade = false;
        var goesOn = retriesWithoutAnswer <= options.TriesMax;
        question = goesOn ? RequestMissing() : null;
        return goesOn;
    }

    // Requests everything from the first missing chunk on. A chunk that was only late then arrives twice, and the
    // duplicate is ignored.
    private SnapshotStep RequestMissing()
    {
        if (chunks is null)
        {
            return SnapshotStep.AskManifest.Instance;
        }

        Invariant.Holds(next < chunks, "a complete snapshot requests no more chunks");
        asked = Wanted;
        return new SnapshotStep.AskChunks(next, asked - next);
    }

    private int Wanted => Math.Min(next + Window, chunks!.Value);

    private int Window
    {
        get
        {
            var arriving = Math.Max(stagedInLastInterval, next - nextAtLastCheck) * (WindowTime / options.Retry);
            return Math.Max(options.WindowChunks, (int)Math.Min(arriving, options.SharedChunks / Fetches));
        }
    }

    private void RecordAnswer()
    {
        heard = true;
        isBeingMade = false;
        retriesWithoutAnswer = 0;
    }
}
