using System.Collections.Immutable;
using System.Net;
using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using ShardedKv.Actors.Controller;
using ShardedKv.Actors.Exports;
using ShardedKv.Actors.Status;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Operations;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Routing;
using ShardedKv.Engine.Sessions;
using ShardedKv.Engine.Transactions;
using ShardedKv.Node.Door;
using ShardedKv.Node.Http;
using ShardedKv.Node.Server;
using ShardedKv.Raft;
using ShardedKv.Storage.Stores;

namespace ShardedKv.Testing.Servers;

/// <summary>The real listener over a real store and state machine of all shards, without a log between.</summary>
public sealed class StoreInProcess : IStoreDoor, IAsyncDisposable
{
    private static readonly GroupId Group = new(1);

    private readonly string _directory = Directory.CreateTempSubdirectory("skv-cli-").FullName;
    private readonly Lock _gate = new();
    private readonly ReplicaStore _store;
    private readonly ShardGroupMachine _machine;
    private readonly ClusterRecord _record;
    private readonly SessionId _session = new(Guid.NewGuid());
    private StoreListener _listener = null!;
    private long _sequence;
    private int _exports;

    private StoreInProcess(int shards, int level, StoreLimits limits)
    {
        _store = ReplicaStore.Open(Path.Combine(_directory, "store.db"), new OrderedStoreOptions());
        _machine = new ShardGroupMachine(Group, _store);
        var configuration = new Configuration(new ConfigNumber(1), 1, InitialPlan.Spread(shards, [Group]));
        _record = new ClusterRecord(new ClusterId(Guid.NewGuid()), level, limits, [configuration], ImmutableSortedDictionary<GroupId, ImmutableArray<NodeName>>.Empty, []);
        Apply(GroupCommandCodec.Encode(new ApplyConfiguration(configuration, limits)));
    }

    public Uri Address => _listener.Address;

    /// <summary>Answers instead of the store where it says something.</summary>
    public Func<KvRequest, KvReply?> Instead { get; set; } = _ => null;

    /// <summary>Answers all requests in place of this store: one that can be watched, such as a KvTestRegion. Null: this store does.</summary>
    public IKvStore? Region { get; set; }

    /// <summary>Answers instead of the store where it says something.</summary>
    internal Func<ShardId, ExportAnswer?> ExportInstead { get; set; } = _ => null;

    /// <summary>The hashes that it claims to lead. Null: like an earlier version, it offers clients nothing.</summary>
    public IEnumerable<RoutingRange>? Leads { get; set; }

    (IEnumerable<RoutingRange> Ranges, KeyHashing Hashing)? IStoreDoor.Led =>
        Leads is null ? null : (Leads, _record.Limits.Hashing);

    /// <summary>How many parts of restores the store was given.</summary>
    public int Parts { get; private set; }

    public static async Task<StoreInProcess> StartAsync(int shards, int level = FeatureLevels.Known, StoreLimits? limits = null)
    {
        var store = new StoreInProcess(shards, level, limits ?? new StoreLimits());
        store._listener = await StoreListener.StartAsync(
            new HttpSettings(new IPEndPoint(IPAddress.Loopback, 0), TimeSpan.FromSeconds(10)), store, NullLoggerFactory.Instance);
        return store;
    }

    /// <returns>The new revision.</returns>
    public long Put(string key, string value) =>
        Assert.IsType<Done>(Write(new Put(Key.FromText(key), Encoding.UTF8.GetBytes(value)))).Revision.Value;

    public void Delete(string key) => Assert.IsType<Done>(Write(new Delete(Key.FromText(key))));

    /// <summary>"value@v7", or "absent".</summary>
    public string Text(string key)
    {
        return Read(new Get(Key.FromText(key))) is Found found ? $"{Encoding.UTF8.GetString(found.Value.Span)}@{found.Revision}" : "absent";
    }

    public Task<KvReply> AskAsync(KvRequest request, TimeSpan? deadline = null, CancellationToken cancellation = default)
    {
        lock (_gate)
        {
            if (request is TakeCut)
            {
                return Task.FromResult<KvReply>(new Rejected(RejectReason.FeatureLevel, "this store cannot take cuts"));
            }

            if (Instead(request) is { } reply)
            {
                return Task.FromResult(reply);
            }

            if (Region is { } region)
            {
                return region.AskAsync(request, deadline, cancellation);
            }

            Parts += request is Restore ? 1 : 0;
            return Task.FromResult(request switch
            {
                Restore restore => Apply(GroupCommandCodec.Encode(restore)),
                Get get => Read(get),
                Scan or GetMany or PutMany or Transaction or DeleteRange => Gather(request),
                _ => Write(request),
            });
        }
    }

    public Task<ClusterStatus> StatusAsync(TimeSpan wait) => Task.FromResult(new ClusterStatus(
        _record.Cluster.Value, 1, [new NodeRow("n1", $"{Address.Host}:{Address.Port}", null, true, true)], [new GroupRow(1, "n1", 1, 1, 1, [])],
        [.. _record.LastConfiguration().Shards.Select(shard => new ShardRow(shard.Shard.Value, "", "", 1, "Serving"))]));

    public Task<byte[]> MetricsAsync() => Task.FromResult<byte[]>([]);

    public Task<NodeHealth> HealthAsync() => Task.FromResult<NodeHealth>(new NodeHealth.Serving());

    public Task<OperationAnswer> ChangeAsync(RequestId id, OperationBody operation, TimeSpan wait) =>
        Task.FromResult<OperationAnswer>(new OperationAnswer.Refused("its groups are for ever"));

    public Task<ClusterRecord?> KnownRecordAsync() => Task.FromResult<ClusterRecord?>(_record);

    public Task<RecordAnswer> RecordAsync(TimeSpan wait) => Task.FromResult<RecordAnswer>(new RecordAnswer.Confirmed(_record));

    Task<ExportAnswer> IStoreDoor.ExportAsync(ShardId shard, CutPlace? cut, bool isAsIs, TimeSpan deadline) =>
        Task.FromResult(cut is not null ? new ExportAnswer.CutGone() : ExportInstead(shard) ?? new ExportAnswer.Ready(() =>
        {
            var snapshot = _store.Snapshot();
            return new OpenExport(
                _machine.Export(shard, _record.Cluster, snapshot)!, snapshot, Path.Combine(_directory, $"export-{Interlocked.Increment(ref _exports)}"));
        }));

    public async ValueTask DisposeAsync()
    {
        await _listener.DisposeAsync();
        _store.Dispose();
        Directory.Delete(_directory, true);
    }

    private KvReply Read(KvRequest request)
    {
        using var snapshot = _store.Snapshot();
        return _machine.Read(request, snapshot);
    }

    private KvReply Gather(KvRequest request)
    {
        var newId = static () => new SessionId(Guid.NewGuid());
        var coordinator = request is Transaction transaction
            ? new TransactionCoordinator(transaction, newId)
            : RequestPlans.CoordinatorOf(request, newId)!;
        var parts = new Queue<(int Place, KvRequest Asked)>(coordinator.Begin(_record.LastConfiguration(), _record.Limits.Hashing).Index());
        while (parts.TryDequeue(out var part) || coordinator.PendingParts.TryDequeue(out part))
        {
            if (coordinator.HandleReply(
                part.Place, part.Asked.IsWrite ? Write(part.Asked) : Read(part.Asked)) is { } next)
            {
                parts.Enqueue((part.Place, next));
            }
        }

        return coordinator.Answer!;
    }

    private KvReply Write(KvRequest request)
    {
        lock (_gate)
        {
            var now = new LogTime(1_000_000);
            var stamp = request.Identity is var (id, number)
                ? SessionStamp.Of(id, number, request, now)
                : new SessionStamp(_session, now, ++_sequence, 0);
            return Apply(CommandCodec.Encode(new Command(stamp, request)));
        }
    }

    private KvReply Apply(byte[] command) => _machine.Apply(new Entry(
        _store.Applied.Index.Next(), new Term(1), EntryKind.Normal, EntryBatchCodec.Encode(new LogTime(1_000_000), [command])))
        .Select(result => result.Reply as KvReply ?? new Restored(0)).Single();
}
