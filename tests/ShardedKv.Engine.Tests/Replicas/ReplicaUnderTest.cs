using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.HandOff;
using ShardedKv.Engine.Drivers;
using ShardedKv.Engine.Replicas;
using ShardedKv.Engine.Tests.Drivers;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Tests.Replicas;

/// <summary>The first of g1's three replicas, on n1 to n3, whose callers are names. Its journal and its followers are as quick as can be.</summary>
internal sealed class ReplicaUnderTest
{
    public static readonly GroupId Group = new(1);
    private static readonly ImmutableSortedDictionary<ReplicaId, NodeName> Nodes = ImmutableSortedDictionary<ReplicaId, NodeName>.Empty
        .Add(DriverUnderTest.Self, new("n1")).Add(DriverUnderTest.Second, new("n2")).Add(
            DriverUnderTest.Third, new("n3"));

    private long _now = 1_000;

    /// <param name="leads">Else it has heard of no leader.</param>
    /// <param name="fitsWriteHold">As with the setting auto.</param>
    public ReplicaUnderTest(bool leads = true, bool fitsWriteHold = false)
    {
        Driver = leads ? DriverUnderTest.Leader() : DriverUnderTest.Fresh();
        Replica = new GroupReplica<string>(Group, Driver, null, new GroupReplicaOptions
        {
            TickInterval = TimeSpan.FromMilliseconds(20),
            HeartbeatInterval = TimeSpan.FromMilliseconds(100),
            LagMax = 10,
            FitsWriteHold = fitsWriteHold,
            HandOffs = new HandOffOptions(),
        });
        Replica.SetLocations(Nodes);
        Tick();
    }

    public RaftDriver Driver { get; }

    public GroupReplica<string> Replica { get; }

    /// <summary>Half a tick's time or more after the last one counts.</summary>
    /// <param name="firstExpiry">Null: no key expires.</param>
    public bool Tick(long later = 20, long? firstExpiry = null)
    {
        _now += later;
        Replica.SetTime(new MonotonicTime(_now));
        return Replica.Tick(new LogTime(_now), firstExpiry is { } first ? new LogTime(first) : null);
    }

    public void Pass(long milliseconds)
    {
        _now += milliseconds;
        Replica.SetTime(new MonotonicTime(_now));
    }

    /// <summary>All that there are. What is written is durable at once, and at a majority.</summary>
    public List<DriverEffect> Effects()
    {
        var effects = new List<DriverEffect>();
        while (Replica.TryNextEffect(out var effect))
        {
            effects.Add(effect);
            if (effect is WriteJournal write)
            {
                Driver.JournalWritten(write.Token);
                DriverUnderTest.Acknowledge(Driver, DriverUnderTest.Second, Driver.Status.LastLog.Index.Value);
            }
        }

        return effects;
    }

    public T Single<T>()
        where T : DriverEffect => Assert.Single(Effects().OfType<T>());

    /// <summary>Another replica was elected, and its log lacks what this one has proposed since.</summary>
    public void Depose() =>
        Driver.Receive(DriverUnderTest.Append(9, DriverUnderTest.Position(1, 1), 1, DriverUnderTest.Noop(2, 9)));
}
