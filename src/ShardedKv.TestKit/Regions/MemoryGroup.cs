using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Groups;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Formats;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Replicas;
using ShardedKv.Engine.Routing;
using ShardedKv.Raft;

namespace ShardedKv.TestKit.Regions;

/// <summary>A cluster of one group with one replica, without a log to wait for: the router and the state machine of the real ones, joined by calls. One caller at a time.</summary>
#pragma warning disable CA1001 // Its store has nothing to end.
internal sealed class MemoryGroup
#pragma warning restore CA1001
{
    private const int Shards = 4;

    /// <summary>All but watches take no time here, so it never passes.</summary>
    private static readonly TimeSpan Never = TimeSpan.FromDays(1);

    private static readonly GroupId Group = new(1);
    private static readonly NodeName Node = new("memory");

    private readonly MemoryStore _store = new();
    private readonly ShardGroupMachine _machine;
    private readonly Router<TaskCompletionSource<KvReply>> _router;
    private readonly HeldReads<Correlation> _watches = new();
    private readonly TimeProvider _time;
    private readonly long _start;

    public MemoryGroup(TimeProvider time)
    {
        (_time, _start) = (time, time.GetTimestamp());
        _machine = new ShardGroupMachine(Group, _store);
        _router = new Router<TaskCompletionSource<KvReply>>(new RouterOptions(), static () => new SessionId(Guid.NewGuid()), Node);

        var limits = new StoreLimits { Hashing = KeyHashing.Tag };
        var configuration = new Configuration(new ConfigNumber(1), Epoch: 1, InitialPlan.Spread(Shards, [Group]));
        Apply(GroupCommandCodec.Encode(new ApplyConfiguration(configuration, limits)));
        var placement = new Placement(
            Group, Version: 1, [new ReplicaPlacement(new ReplicaId(1), Node, new DirectoryId(Guid.NewGuid()))]);
        _router.Configure(
            new MetaState(
                new ClusterId(Guid.NewGuid()), limits, Shards, Version: 1, ImmutableSortedDictionary<NodeName, NodeRecord>.Empty, [configuration],
                ImmutableSortedDictionary<GroupId, Placement>.Empty.Add(Group, placement), Epoch: 1, EpochHolder: "", NextGroup: 2, NextReplica: 2),
            Now);
    }

    /// <summary>Stands still during a request: a key that expired in its midst would have to be waited for.</summary>
    private MonotonicTime Now { get; set; }

    /// <summary>Done when it returns; only a <see cref="Watch"/> without news and a wait for a lock are answered later, by another request or <see cref="Look"/>.</summary>
    /// <param name="deadline">Of these two.</param>
    public Task<KvReply> Do(KvRequest request, TimeSpan deadline)
    {
        Look();
        var answer = new TaskCompletionSource<KvReply>(TaskCreationOptions.RunContinuationsAsynchronously);
        var mayWait = request.Type.Has(RequestTraits.Waits);
        _router.Accept(answer, request, mayWait ? deadline : Never, Now);
        Go();
        return answer.Task.IsCompleted || mayWait
            ? answer.Task
            : throw new InvalidOperationException($"The in-memory store has no reply to {request}.");
    }

    /// <summary>Does what time has brought: keys that have expired, and watches past their deadline.</summary>
    public void Look()
    {
        Now = new((long)_time.GetElapsedTime(_start).TotalMilliseconds);
        RemoveExpired();
        _router.Tick(Now);
        Go();
    }

    /// <summary>Answers a waiting watch at once.</summary>
    public void Cancel(KvRequest watch)
    {
        Look();
        _router.Watches.Cancel(watch, Now);
        Go();
    }

    private void Go()
    {
        while (true)
        {
            if (!_router.TryNextEffect(out var effect))
            {
                var told = _watches.TakeReady(_machine, Now);
                if (told.IsEmpty)
                {
                    return;
                }

                foreach (var watch in told)
                {
                    Read(watch.Origin, watch.Request);
                }
            }
            else if (effect.Reply is { } reply)
            {
                effect.Request.Client.SetResult(reply);
            }
            else if (effect.Request is { IsWrite: true } write)
            {
                _router.Replied(write.Correlation, (KvReply)Apply(write.Bytes), Now);
            }
            else if (effect.Request.Request is { Type.Subject: Subject.Key or Subject.Lock, Key.Memory.IsEmpty: true })
            {
                // A replica cannot decode it either.
                _router.Replied(effect.Request.Correlation, Rejections.Of(RejectReason.Malformed), Now);
            }
            else
            {
                Read(effect.Request.Correlation, RequestCodec.Decode(effect.Request.Bytes));
            }
        }
    }

    /// <summary>What a leader does in time is done here before anybody looks.</summary>
    private void RemoveExpired()
    {
        byte[]? removal;
        do
        {
            using var snapshot = _store.Snapshot();
            removal = _machine.FindExpired(snapshot, new LogTime(Now.Milliseconds));
            if (removal is not null)
            {
                Apply(removal);
            }
        }
        while (removal is not null);
    }

    private GroupReply Apply(ReadOnlyMemory<byte> command)
    {
        var entries = EntryBatchCodec.Encode(new LogTime(Now.Milliseconds), [command]);
        return _machine.Apply(new Entry(_store.Applied.Index.Next(), new Term(1), EntryKind.Normal, entries))[0].Reply;
    }

    private void Read(Correlation asked, KvRequest request)
    {
        using var snapshot = _store.Snapshot();
        var reply = _machine.Read(request, snapshot, new LogTime(Now.Milliseconds));
        if (HeldReads<Correlation>.ShouldHold(request, reply))
        {
            _watches.Hold(asked, request, Now);
        }
        else
        {
            _router.Replied(asked, reply, Now);
        }
    }
}
