using ShardedKv.Raft;

namespace ShardedKv.Engine.Snapshots;

/// <summary>What to ask for next, and when to give up. Pure: the source keeps nothing of who fetches, so all of it is here, and after
/// a lost link the same question goes on from the first missing chunk.</summary>
/// <remarks>Rejected: a stream with a position at the source, which both ends would have to agree upon after every lost link.</remarks>
internal sealed class FetchPlan(FetchOptions options)
{
    private int? chunks;
    private int next;
    private int asked;
    private int damaged;
    private int silent;
    private bool heard;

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
    public void NotYet() => Heard();

    /// <summary>The next chunk was taken.</summary>
    /// <returns>Null: enough is on its way.</returns>
    public SnapshotStep? Took()
    {
        Heard();
        next++;
        var wanted = Wanted;

        // A question for each half window, not for each chunk.
        if (asked - next > options.WindowChunks / 2 || asked == wanted)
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
    /// <returns>False: the source has been silent for too long.</returns>
    public bool Due(out SnapshotStep? question)
    {
        question = null;
        if (heard)
        {
            heard = false;
            return true;
        }

        silent++;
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

    private int Wanted => Math.Min(next + options.WindowChunks, chunks!.Value);

    private void Heard()
    {
        heard = true;
        silent = 0;
    }
}
