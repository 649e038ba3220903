using ShardedKv.Raft;

namespace ShardedKv.Engine.Snapshots;

/// <summary>What to ask for next, and when to give up. Pure: the source keeps nothing of who fetches, so all of it is here, and after
/// a lost link the same question goes on from the first missing chunk.</summary>
/// <remarks>Rejected: a stream with a position at the source, which both ends would have to agree upon after every lost link.</remarks>
internal sealed class FetchPlan(FetchOptions options)
{
    /// <summary>A window is widened to what arrives in this time. That is more than a distant link holds, and on a
    /// slow link nothing waits longer behind it.</summary>
    private static readonly TimeSpan WindowTime = TimeSpan.FromMilliseconds(500);

    private int? chunks;
    private int next;
    private int asked;
    private int damaged;
    private int silent;
    private bool heard;
    private bool isBeingMade;

    // The next chunk at the last call of Due, and how many were taken between that call and the one before.
    private int nextWhenDue;
    private int takenBefore;

    /// <summary>How many snapshots the node is fetching, this one included.</summary>
    public int Fetches { get; set; } = 1;

    /// <summary>The first question, and the one after each pause of <see cref="FetchOptions.Retry"/>.</summary>
    public SnapshotStep Start() => Again();

    /// <summary>The manifest came; again when it was asked for twice.</summary>
    public SnapshotStep? Manifest(int count)
    {
        if (chunks is not null)
        {
            return null;
        }

        chunks = count;
        Heard();
        return count > 0 ? Again() : null;
    }

    /// <summary>The source is at it: it is asked again, for as long as it says so.</summary>
    public void NotYet()
    {
        Heard();
        isBeingMade = true;
    }

    /// <summary>The next chunk was taken.</summary>
    /// <returns>Null: enough is on its way.</returns>
    public SnapshotStep? Took()
    {
        Heard();
        next++;
        var wanted = Wanted;

        // One question asks for many chunks: for half of the narrowest window, or more.
        if (asked - next > Window - ((options.WindowChunks + 1) / 2) || asked >= wanted)
        {
            return null;
        }

        var question = new SnapshotStep.AskChunks(asked, wanted - asked);
        asked = wanted;
        return question;
    }

    /// <summary>A chunk, or the manifest, failed its checksum.</summary>
    /// <returns>False: there were too many.</returns>
    public bool Damaged(out SnapshotStep? question)
    {
        damaged++;
        var goesOn = damaged <= options.DamagedMax;
        question = goesOn ? Again() : null;
        return goesOn;
    }

    /// <summary>Every <see cref="FetchOptions.Retry"/>.</summary>
    /// <param name="question">What to ask again, if anything.</param>
    /// <param name="mayBeQueued">The answer may be waiting behind the chunks of other fetches.</param>
    /// <returns>False: the source has been silent for too long.</returns>
    public bool Due(out SnapshotStep? question, bool mayBeQueued = false)
    {
        question = null;
        (takenBefore, nextWhenDue) = (next - nextWhenDue, next);
        if (heard || (mayBeQueued && !isBeingMade))
        {
            heard = false;
            return true;
        }

        silent++;
        isBeingMade = false;
        var goesOn = silent <= options.TriesMax;
        question = goesOn ? Again() : null;
        return goesOn;
    }

    // What comes twice, since it was only late, is passed over.
    private SnapshotStep Again()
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
            var arriving = Math.Max(takenBefore, next - nextWhenDue) * (WindowTime / options.Retry);
            return Math.Max(options.WindowChunks, (int)Math.Min(arriving, options.SharedChunks / Fetches));
        }
    }

    private void Heard()
    {
        heard = true;
        isBeingMade = false;
        silent = 0;
    }
}
