using ShardedKv.Engine.Drivers;
using ShardedKv.Engine.Tests.Simulation;
using ShardedKv.Raft;
using ShardedKv.Raft.Memberships;

namespace ShardedKv.Engine.Tests.Drivers;

/// <summary>The first of three replicas with what a crash leaves of it: a journal, and the position and members of a store.</summary>
internal sealed class DurableReplica
{
    private RaftDriver? driver;

    public RaftDriver Driver => driver ??= Recover();

    public SimJournal Journal { get; } = new();

    public StoreState Store { get; set; } = StoreState.Empty;

    /// <summary>Applied in this life, in order.</summary>
    public List<LogPosition> Applied { get; } = [];

    public DriverOptions Options { get; init; } = new();

    /// <summary>Ends the life and begins the next from what is durable.</summary>
    public void Crash()
    {
        Applied.Clear();
        driver = null;
    }

    /// <summary>Carries out what a life of its own can, and gives back the rest and all messages.</summary>
    public List<DriverEffect> Run(Predicate<DriverEffect>? stopBefore = null)
    {
        var left = new List<DriverEffect>();
        while (Driver.TryNextEffect(out var effect))
        {
            left.Add(effect);
            if (stopBefore?.Invoke(effect) == true)
            {
                break;
            }

            CarryOut(effect);
        }

        return left;
    }

    public void CarryOut(DriverEffect effect)
    {
        switch (effect)
        {
            case WriteJournal write:
                Write(write);
                Driver.JournalWritten(write.Token);
                break;
            case DeleteJournal delete:
                Journal.Delete(delete.UpTo, part: 0);
                break;
            case Apply apply:
                Applied.Add(apply.Entry.Position);
                Store = new StoreState(
                    apply.Entry.Position,
                    apply.Entry.Kind == EntryKind.Membership ? MembershipCodec.Decode(apply.Entry.Payload) : Store.Membership);
                Driver.AppliedUpTo(apply.Entry.Index);
                break;
            case FetchSnapshot fetch:
                Driver.SnapshotStaged(fetch.Snapshot.Id);
                break;
            case SwapStore swap:
                Swap(swap);
                Driver.StoreSwapped(swap.Snapshot.Id);
                break;
        }
    }

    /// <summary>It is durable, and the life does not know.</summary>
    public void Write(WriteJournal write) => Journal.Add(write.Sequence, ReplicaEventCodec.Encode(write.Event));

    /// <summary>The same of a store.</summary>
    public void Swap(SwapStore swap) => Store = new StoreState(swap.Snapshot.Position, swap.Snapshot.Membership);

    private RaftDriver Recover()
    {
        var replay = new RaftReplay(DriverUnderTest.Self, DriverUnderTest.Three);
        foreach (var (sequence, bytes) in Journal.Events)
        {
            replay.Add(sequence, ReplicaEventCodec.Decode(bytes));
        }

        return replay.Finish(Store, new ReplicaOptions { Self = DriverUnderTest.Self }, seed: 1, Options);
    }
}
