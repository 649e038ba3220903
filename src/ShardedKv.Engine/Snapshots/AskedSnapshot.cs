using ShardedKv.Raft;

namespace ShardedKv.Engine.Snapshots;

/// <summary>The snapshot that a replica makes because another one asks for it, whose own store is withdrawn. One at a time: a second one ends the first one's. Pure.</summary>
internal sealed class AskedSnapshot
{
    /// <summary>One that nobody asks about for longer is over.</summary>
    public static readonly TimeSpan SilenceMax = TimeSpan.FromMinutes(1);

    private SnapshotId? current;
    private bool isForReadOnly;

    /// <summary>The life has no part in these, and names none with a number below zero.</summary>
    public static bool Is(SnapshotId id) => id.Value < 0;

    /// <summary>A read-only replica must not end another replica's snapshot, so it has to ask elsewhere.</summary>
    public bool Refuses(SnapshotId id, bool isReadOnly) =>
        isReadOnly && !isForReadOnly && current is not null && current != id;

    /// <summary>What is asked for is not there. Who asks for one of our making waits until it is made.</summary>
    /// <param name="isManifest">False: it asks for chunks, of one that was there.</param>
    /// <param name="isReadOnly">The replica that asks is on a read-only node.</param>
    public AskedStep Missed(SnapshotId id, bool isManifest, bool isReadOnly = false)
    {
        if (!Is(id) || !isManifest || Refuses(id, isReadOnly))
        {
            return new AskedStep(SnapshotStep.Gone.Instance, null, null);
        }

        if (current == id)
        {
            return new AskedStep(SnapshotStep.NotYet.Instance, null, null);
        }

        var before = current;
        (current, isForReadOnly) = (id, isReadOnly);
        return new AskedStep(SnapshotStep.NotYet.Instance, id, before);
    }

    /// <returns>False: another was asked for meanwhile, and this one is to be dropped.</returns>
    public bool Made(SnapshotId id) => id == current;

    /// <summary>It is begun again when it is asked for again.</summary>
    public void NotMade(SnapshotId id)
    {
        if (id == current)
        {
            current = null;
        }
    }

    /// <summary>Nobody has asked for <see cref="SilenceMax"/>.</summary>
    /// <returns>What is to be dropped; null: nothing.</returns>
    public SnapshotId? Over()
    {
        var before = current;
        current = null;
        return before;
    }
}

/// <param name="Make">Null: nothing is to be made.</param>
/// <param name="Drop">Null: nothing is to be dropped.</param>
internal readonly record struct AskedStep(SnapshotStep Answer, SnapshotId? Make, SnapshotId? Drop);
