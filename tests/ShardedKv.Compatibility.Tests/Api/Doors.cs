using ShardedKv.Actors.Controller;
using ShardedKv.Actors.Exports;
using ShardedKv.Actors.Status;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Operations;
using ShardedKv.Core.Requests;
using ShardedKv.Node.Door;

namespace ShardedKv.Compatibility.Tests.Api;

/// <summary>The members that a door has in every release, and the answers of the doors below.</summary>
internal abstract class DoorBase
{
    /// <summary>The value that is found is the deadline, as text.</summary>
    protected static Task<KvReply> Reply(TimeSpan? deadline) =>
        Task.FromResult<KvReply>(new Found(System.Text.Encoding.UTF8.GetBytes($"{deadline}"), new Revision(1)));

    protected static Task<ClusterStatus> Status => Task.FromResult(ClusterStatus.Unknown);

    protected static Task<OperationAnswer> Pending => Task.FromResult<OperationAnswer>(new OperationAnswer.Pending());

    protected static Task<MetaState?> Known => Task.FromResult<MetaState?>(OneShard.Meta);

    protected static Task<MetaConfirmation> Confirmed =>
        Task.FromResult<MetaConfirmation>(new MetaConfirmation.Confirmed(OneShard.Meta));

    protected static Task<RecordAnswer> NoRecord =>
        Task.FromResult<RecordAnswer>(new RecordAnswer.NotConfirmed("no leader"));

    public virtual Task<ExportAnswer> ExportAsync(ShardId shard, TimeSpan deadline) =>
        Task.FromResult<ExportAnswer>(new ExportAnswer.NoSuchShard());

    public virtual Task<NodeHealth> HealthAsync() => Task.FromResult<NodeHealth>(new NodeHealth.Serving());

    public virtual byte[] Metrics() => [];
}

/// <summary>A door for 3f9f86b.</summary>
internal sealed class FirstDoor : DoorBase, IStoreDoor
{
    public Task<KvReply> AskAsync(KvRequest request, TimeSpan deadline) => Reply(deadline);

    public Task<ClusterStatus> StatusAsync(TimeSpan deadline) => Status;

    public Task<OperationAnswer> ChangeAsync(RequestId id, OperationBody operation, TimeSpan wait) => Pending;

    public Task<MetaState?> MetaAsync() => Known;

    public Task<MetaConfirmation> ConfirmedMetaAsync(TimeSpan deadline) => Confirmed;
}

/// <summary>A door for 3f9f86b with explicit implementations.</summary>
internal sealed class FirstExplicitDoor : DoorBase, IStoreDoor
{
    Task<KvReply> IStoreDoor.AskAsync(KvRequest request, TimeSpan deadline) => Reply(deadline);

    Task<ClusterStatus> IStoreDoor.StatusAsync(TimeSpan deadline) => Status;

    Task<OperationAnswer> IStoreDoor.ChangeAsync(RequestId id, OperationBody operation, TimeSpan wait) => Pending;

    Task<MetaState?> IStoreDoor.MetaAsync() => Known;

    Task<MetaConfirmation> IStoreDoor.ConfirmedMetaAsync(TimeSpan deadline) => Confirmed;
}

/// <summary>A door for d557741.</summary>
internal sealed class SecondDoor : DoorBase, IStoreDoor
{
    public Task<KvReply> AskAsync(
        KvRequest request, TimeSpan? deadline = null, CancellationToken cancellation = default) => Reply(deadline);

    public Task<ClusterStatus> StatusAsync(TimeSpan wait) => Status;

    public Task<OperationAnswer> ChangeAsync(RequestId id, OperationBody operation, TimeSpan wait) => Pending;

    public Task<RecordAnswer> RecordAsync(TimeSpan wait) => NoRecord;

    public Task<ClusterRecord?> KnownRecordAsync() => Task.FromResult<ClusterRecord?>(null);
}

/// <summary>A door for d557741 with explicit implementations.</summary>
internal sealed class SecondExplicitDoor : DoorBase, IStoreDoor
{
    Task<KvReply> IKvStore.AskAsync(KvRequest request, TimeSpan? deadline, CancellationToken cancellation) =>
        Reply(deadline);

    Task<ClusterStatus> IClusterOperator.StatusAsync(TimeSpan wait) => Status;

    Task<OperationAnswer> IClusterOperator.ChangeAsync(RequestId id, OperationBody operation, TimeSpan wait) => Pending;

    Task<RecordAnswer> IClusterOperator.RecordAsync(TimeSpan wait) => NoRecord;

    Task<ClusterRecord?> IClusterOperator.KnownRecordAsync() => Task.FromResult<ClusterRecord?>(null);
}

/// <summary>A mistake that compiles: it implements the members of neither release.</summary>
internal sealed class IncompleteDoor : DoorBase, IStoreDoor;
