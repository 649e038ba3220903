using Akka.Actor;
using ShardedKv.Actors;
using ShardedKv.Actors.Controller;
using ShardedKv.Actors.Status;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Operations;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;
using ShardedKv.Node.Metrics;

namespace ShardedKv.Node.Door;

/// <summary>
/// The store of an application that is a client: keys, health and metrics. A client knows too little of the cluster to
/// report on it or to change it, so the HTTP interface refuses such requests before they get here.
/// </summary>
internal sealed class ClientDoor(ShardedKvClientNode client) : IStoreDoor, IStoreInternals, IDisposable
{
    private readonly MeterCollector _metrics = new(client.Meter);

    private static NotSupportedException NoNode => new(
        "This application is only a client of the store. Send this request to a node.");

    public Task<KvReply> AskAsync(
        KvRequest request, TimeSpan? deadline = null, CancellationToken cancellation = default) =>
        client.Store.AskAsync(request, deadline, cancellation);

    public async Task<NodeHealth> HealthAsync()
    {
        try
        {
            return await client.HealthAsync().ConfigureAwait(false);
        }
        catch (AskTimeoutException)
        {
            return new NodeHealth.NotServing("The client's actor did not respond.");
        }
    }

    public Task<int?> GetLevelAsync(CancellationToken cancellation) =>
        IStoreInternals.Of(client.Store).GetLevelAsync(cancellation);

    public Task<byte[]> MetricsAsync() => _metrics.CollectAsync();

    public Task<ClusterStatus> StatusAsync(TimeSpan wait) => throw NoNode;

    public Task<OperationAnswer> ChangeAsync(RequestId id, OperationBody operation, TimeSpan wait) => throw NoNode;

    public Task<RecordAnswer> RecordAsync(TimeSpan wait) => throw NoNode;

    public Task<ClusterRecord?> KnownRecordAsync() => throw NoNode;

    public void Dispose() => _metrics.Dispose();
}
