using System.Collections.Immutable;
using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using ShardedKv.Actors.Controller;
using ShardedKv.Actors.Status;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Operations;
using ShardedKv.Core.Requests;
using ShardedKv.Node.Door;
using ShardedKv.Node.Http;
using ShardedKv.Node.Server;

namespace ShardedKv.Testing.Servers;

/// <summary>The real listener of a node whose controller says what a test wants.</summary>
public sealed class ControllerInProcess : IStoreDoor, IAsyncDisposable
{
    private readonly Lock _gate = new();
    private StoreListener _listener = null!;

    public Uri Address => _listener.Address;

    public string HttpAddress => $"{Address.Host}:{Address.Port}";

    /// <summary>Answers the change that is asked for, by how many were asked for before it.</summary>
    public Func<int, OperationAnswer> Change { get; set; } = _ => new OperationAnswer.Done(new ConfigNumber(12));

    /// <summary>Answers by how many were asked for before.</summary>
    public Func<int, ClusterStatus> Status { get; set; } = _ => ClusterStatus.Unknown;

    public ImmutableArray<(RequestId Id, OperationBody Body, TimeSpan Wait)> Changes { get; private set; } = [];

    public int Statuses { get; private set; }

    public static async Task<ControllerInProcess> StartAsync()
    {
        var node = new ControllerInProcess();
        node._listener = await StoreListener.StartAsync(
            new HttpSettings(new IPEndPoint(IPAddress.Loopback, 0), TimeSpan.FromSeconds(10)), node, NullLoggerFactory.Instance);
        return node;
    }

    public Task<OperationAnswer> ChangeAsync(RequestId id, OperationBody operation, TimeSpan wait)
    {
        lock (_gate)
        {
            Changes = Changes.Add((id, operation, wait));
            return Task.FromResult(Change(Changes.Length - 1));
        }
    }

    public Task<ClusterStatus> StatusAsync(TimeSpan wait)
    {
        lock (_gate)
        {
            return Task.FromResult(Status(Statuses++));
        }
    }

    public Task<ClusterRecord?> KnownRecordAsync() => Task.FromResult<ClusterRecord?>(null);

    public Task<RecordAnswer> RecordAsync(TimeSpan wait) => Task.FromResult<RecordAnswer>(new RecordAnswer.NotConfirmed("it has no g0"));

    /// <summary>Answers the request of a key, by how many were asked before it.</summary>
    public Func<int, KvReply> Ask { get; set; } = _ => new Unavailable("it stores nothing");

    public ImmutableArray<KvRequest> Requests { get; private set; } = [];

    public Task<KvReply> AskAsync(KvRequest request, TimeSpan? deadline = null, CancellationToken cancellation = default)
    {
        lock (_gate)
        {
            Requests = Requests.Add(request);
            return Task.FromResult(Ask(Requests.Length - 1));
        }
    }

    public NodeHealth Health { get; set; } = new NodeHealth.Serving();

    public Task<NodeHealth> HealthAsync() => Task.FromResult(Health);

    public Task<byte[]> MetricsAsync() => Task.FromResult<byte[]>([]);

    public ValueTask DisposeAsync() => _listener.DisposeAsync();
}
