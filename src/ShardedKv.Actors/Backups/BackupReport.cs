using System.Text.Json;
using ShardedKv.Actors.Peers;
using ShardedKv.Backups.Targets;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Operations;
using ShardedKv.Http.Json;

namespace ShardedKv.Actors.Backups;

/// <summary>Tells an operator how the scheduled backups are doing. Any thread.</summary>
/// <remarks>It needs no majority, because the restore points matter most when the cluster has lost one.</remarks>
internal sealed class BackupReport
{
    private const int ReasonLengthMax = 1000;

    private static readonly TimeSpan NodeWait = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan TargetWait = TimeSpan.FromSeconds(5);

    private readonly ShardedKvExtension _node;
    private readonly NodeCalls _calls;
    private readonly RestorePointList? _points;
    private volatile BackupFailureDocument? _lastFailure;

    public BackupReport(ShardedKvExtension node, NodeCalls calls)
    {
        (_node, _calls) = (node, calls);
        _points = node.Settings.Backup is { } settings ? new RestorePointList(settings) : null;
        calls.Handle(NodeCallKind.LastBackupFailure, _ => Task.FromResult(
            _lastFailure is { } failure ? ContractJson.Write(failure, ContractJson.Types.BackupFailureDocument) : []));
    }

    public void NoteFailure(DateTimeOffset time, string reason) => _lastFailure = new()
    {
        Node = _node.Settings.Node.Value,
        Time = time,
        Reason = reason[..Math.Min(reason.Length, ReasonLengthMax)],
    };

    /// <returns>Null if backups are scheduled, but this node does not know its cluster yet.</returns>
    public async Task<BackupsDocument?> ReadAsync(CancellationToken cancellation)
    {
        if (_node.Settings.Backup is not { } settings)
        {
            return new BackupsDocument { Scheduled = false };
        }

        if (await _node.MetaAsync().ConfigureAwait(false) is not { Configurations.IsEmpty: false } meta)
        {
            return null;
        }

        // Any voting node may have led the meta group, and so have made the last attempt.
        var asking = Task.WhenAll(meta.VotingNodes.Keys.Select(node => AskAsync(node, cancellation)));
        var listing = await ListAsync(meta.Cluster.Value, cancellation).ConfigureAwait(false);
        var answers = await asking.ConfigureAwait(false);
        return new BackupsDocument
        {
            Scheduled = true,
            Target = BackupTargets.IsUrl(settings.Target) ? $"{S3Address.Parse(settings.Target)}" : settings.Target,
            Encrypted = settings.Key is not null,
            IntervalMs = ContractJson.MillisecondsOf(settings.Policy.Interval),
            KeepForMs = ContractJson.MillisecondsOf(settings.Policy.KeepFor),
            Points = listing.Fault is null ? [.. listing.Newest.Select(DocumentOf)] : null,
            PointCount = listing.Fault is null ? listing.Count : null,
            TargetFault = listing.Fault,
            LastFailure = answers.Select(answer => answer.Failure).MaxBy(failure => failure?.Time),
            MissingNodes = [.. answers.Where(answer => answer.IsMissing).Select(answer => answer.Node.Value)],
        };
    }

    public static RestorePointDocument DocumentOf(BackupInfo point) => new()
    {
        Id = point.Id,
        Time = point.Time,
        AgeMs = Math.Max(0, (long)(TimeProvider.System.GetUtcNow() - point.Time).TotalMilliseconds),
        Keys = point.Keys,
        NewBytes = point.NewBytes,
        HasUsers = point.Fault is null ? point.HasUsers : null,
        Fault = point.Fault,
    };

    private async Task<RestorePointList.Listing> ListAsync(Guid cluster, CancellationToken cancellation)
    {
        try
        {
            return await _points!.ReadAsync(cluster).WaitAsync(TargetWait, cancellation).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            return RestorePointList.Listing.Failed($"the target did not answer within {TargetWait.TotalSeconds} s");
        }
    }

    private async Task<Answer> AskAsync(NodeName node, CancellationToken cancellation)
    {
        try
        {
            var bytes = await _calls.CallAsync(node, NodeCallKind.LastBackupFailure, [], NodeWait, cancellation)
                .ConfigureAwait(false);
            var type = ContractJson.Types.BackupFailureDocument;
            return new Answer(node, bytes.IsEmpty ? null : JsonSerializer.Deserialize(bytes.Span, type), false);
        }
        catch (NodeCallException)
        {
            return new Answer(node, null, IsMissing: true);
        }
    }

    private sealed record Answer(NodeName Node, BackupFailureDocument? Failure, bool IsMissing);
}
