using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using ShardedKv.Actors.Controller;
using ShardedKv.Actors.Exports;
using ShardedKv.Actors.Status;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Operations;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Status;
using ShardedKv.Http.Json;
using ShardedKv.Node.Door;

namespace ShardedKv.Node.Tests.Fakes;

/// <summary>A store in memory behind the door; its PutHash appends. <see cref="Next"/> makes it answer with a refusal instead.</summary>
internal sealed class MemoryDoor : IStoreDoor
{
    private readonly Lock _gate = new();
    private readonly Dictionary<Key, (byte[] Value, Revision Revision)> _values = [];
    private Revision _last;

    public KvReply? Next { get; set; }

    /// <summary>Answers instead of the store; null: nobody does.</summary>
    public Func<KvRequest, TimeSpan, CancellationToken, Task<KvReply>>? Instead { get; set; }

    public NodeHealth Health { get; set; } = new NodeHealth.Serving();

    /// <summary>Null: the node's actor does not answer.</summary>
    public ClusterStatus? Status { get; set; } = ClusterStatus.Unknown;

    public TimeSpan LastDeadline { get; private set; }

    public ImmutableArray<KvRequest> Requests { get; private set; } = [];

    public Task<(IEnumerable<HotKey> Keys, NodeName[] Missing)> HotKeysAsync(
        KeyRange range, CancellationToken cancellation) =>
        Task.FromResult<(IEnumerable<HotKey>, NodeName[])>(([new HotKey("cart/17"u8.ToArray(), 8, 1)], [new("n3")]));

    public Task<KvReply?> RecordOriginAsync(OriginDocument origin, CancellationToken cancellation) =>
        Task.FromResult<KvReply?>(null);

    public Task<SettingsDocument?> SettingsAsync(NodeName? name, CancellationToken cancellation) =>
        Task.FromResult<SettingsDocument?>(new() { Node = "n1", Settings = [new() { Name = "shards", Value = "8" }] });

    public Task<KvReply> AskAsync(KvRequest request, TimeSpan? deadline = null, CancellationToken cancellation = default)
    {
        lock (_gate)
        {
            // The parts of a large value are asked for without one.
            LastDeadline = deadline ?? TimeSpan.FromSeconds(10);
            Requests = Requests.Add(request);
            return Instead is { } other ? other(request, LastDeadline, cancellation) : Task.FromResult(Next ?? Answer(request));
        }
    }

    public Task<ClusterStatus> StatusAsync(TimeSpan wait) => Status is { } status ? Task.FromResult(status) : throw new TimeoutException("the node has ended");

    /// <summary>What the node knows.</summary>
    public ClusterRecord? Known { get; set; }

    public Func<ShardId, ExportAnswer> Export { get; set; } = _ => new ExportAnswer.NoSuchShard();

    public Func<OperationBody, OperationAnswer> Change { get; set; } = _ => new OperationAnswer.Pending();

    public ImmutableArray<(RequestId Id, OperationBody Body, TimeSpan Wait)> Changes { get; private set; } = [];

    /// <summary>What g0 confirms; null: it has no leader.</summary>
    public ClusterRecord? Confirmed { get; set; }

    public Task<ClusterRecord?> KnownRecordAsync() => Task.FromResult(Known);

    public Task<RecordAnswer> RecordAsync(TimeSpan wait)
    {
        LastDeadline = wait;
        return Task.FromResult<RecordAnswer>(
            Confirmed is { } record ? new RecordAnswer.Confirmed(record) : new RecordAnswer.NotConfirmed("g0 has no leader"));
    }

    public Task<OperationAnswer> ChangeAsync(RequestId id, OperationBody operation, TimeSpan wait)
    {
        lock (_gate)
        {
            Changes = Changes.Add((id, operation, wait));
            return Task.FromResult(Change(operation));
        }
    }

    public Task<RecoveryAnswer> PlanRecoveryAsync(TimeSpan wait) => Task.FromResult<RecoveryAnswer>(
        new RecoveryAnswer.Planned(new(default, [new("n1")], [new("n2")], [new(new(1), null)], [new(0)], [new(0)])));

    public Task<RecoveryAnswer> RecoverAsync(RecoveryPlan plan, TimeSpan wait) =>
        Task.FromResult<RecoveryAnswer>(new RecoveryAnswer.Recovered(plan));

    public Task<int> RaiseFeatureLevelAsync(TimeSpan wait) => Task.FromResult(50);

    public Task<bool> KeepHistoryAsync(string history) =>
        history.Length > 0 ? Task.FromResult(true) : throw new InvalidOperationException("there is no such history");

    public Task<ExportAnswer> ExportAsync(ShardId shard, CutPlace? cut, bool isAsIs, TimeSpan deadline) =>
        Task.FromResult(Export(shard));

    public Task<BackupsDocument?> BackupsAsync(CancellationToken cancellation) =>
        Task.FromResult<BackupsDocument?>(new() { Scheduled = false });

    public Task<RestorePointDocument> TakePointAsync(bool isFull, CancellationToken cancellation) =>
        Task.FromResult(new RestorePointDocument { Id = "20270131T020000123Z-7f3a", Keys = 1, NewBytes = 2 });

    public Task<byte[]> MetricsAsync() => Task.FromResult("# nothing\n"u8.ToArray());

    public Task<NodeHealth> HealthAsync() => Task.FromResult(Health);

    private KvReply Answer(KvRequest request)
    {
        var present = _values.TryGetValue(request.Key, out var held);
        switch (request)
        {
            case Get:
                return present ? new Found(held.Value, held.Revision) : new NotFound();
            case Put put:
                return Set(put.Key, put.Value.ToArray());
            case Append append:
                return Set(append.Key, [.. present ? held.Value : [], .. append.Value.Span]);
            case Expire:
                return present ? Set(request.Key, held.Value) : new NotFound();
            case PutHash put:
                var previous = present ? held.Value : [];
                return new Replaced(Set(put.Key, [.. previous, .. put.Value.Span]).Revision, previous);
            case Batch batch:
                return new BatchDone([.. batch.Operations.Select(Answer)]);
            case GetMany many:
                return new ManyAnswered([.. many.Keys.Select(key => Answer(new Get(key)))]) { Seen = SessionToken.Empty.With(new ShardMark(default, _last)) };
            case PutMany many:
                return new ManyAnswered([.. many.Puts.Select(Answer)]) { Seen = SessionToken.Empty.With(new ShardMark(default, _last)) };
            case Increment increment:
                var sum = (present ? long.Parse(held.Value, CultureInfo.InvariantCulture) : 0) + increment.By;
                return new Counted(Set(increment.Key, Encoding.ASCII.GetBytes(sum.ToString(CultureInfo.InvariantCulture))).Revision, sum);
            case CompareAndSet set:
                return (present ? Holds(set.Condition, held.Value, held.Revision) : set.Condition is IfAbsent) ? Set(set.Key, set.Value.ToArray()) : new ConditionFailed(present ? new PresentValue(held.Revision, held.Value) : null);
            case CompareAndDelete delete when present && !Holds(delete.Condition, held.Value, held.Revision):
                return new ConditionFailed(new PresentValue(held.Revision, held.Value));
            default:
                _last = _last.Next();
                return _values.Remove(request.Key) ? new Core.Requests.Done(_last) : new NotFound();
        }
    }

    /// <summary>Of a key that is there.</summary>
    private static bool Holds(Condition condition, byte[] value, Revision revision) => condition switch
    {
        IfRevision at => at.Revision == revision,
        IfValue expected => expected.Value.Span.SequenceEqual(value),
        IfPresent => true,
        _ => false,
    };

    private Core.Requests.Done Set(Key key, byte[] value)
    {
        _last = _last.Next();
        _values[key] = (value, _last);
        return new Core.Requests.Done(_last);
    }
}
