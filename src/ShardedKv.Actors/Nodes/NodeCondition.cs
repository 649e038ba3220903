using ShardedKv.Actors.Certificates;
using ShardedKv.Actors.Security;
using ShardedKv.Engine.Histories;

namespace ShardedKv.Actors.Nodes;

/// <summary>What the node actor has found out, for code that must not wait for that actor. Any thread.</summary>
internal sealed class NodeCondition
{
    private readonly TaskCompletionSource<string> _gaveUp = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile string? _restartReason;
    private volatile string? _backupWarning;
    private volatile string? _historyWarning;
    private volatile bool _refusesWrites;
    private volatile bool _leadsMetaGroup;

    public KnownAccess Access { get; } = new();

    public PortWarnings Ports { get; } = new();

    /// <summary>Why only a restart of the process can help; null: nothing calls for one.</summary>
    public string? RestartReason
    {
        get => _restartReason;
        set => _restartReason = value;
    }

    /// <summary>What is wrong with the cluster's scheduled backups; null if nothing is.</summary>
    public string? BackupWarning
    {
        get => _backupWarning;
        set => _backupWarning = value;
    }

    /// <summary>Names the restore points that only an operator deletes; null if there are none.</summary>
    public string? BackupNote { get; set; }

    /// <summary>What is wrong with the store's reminders and projections; null if nothing is known.</summary>
    public IReadOnlyList<Status.HealthFinding>? JobFindings { get; set; }

    public IReadOnlyList<Status.HealthFinding> CollectionFindings { get; set; } = [];

    /// <summary>What the application does with Akka.NET that is unsafe beside the store.</summary>
    public Func<IReadOnlyList<Status.HealthFinding>> CallFindings { get; set; } = () => [];

    /// <summary>Takes the last restore point of a single temporary node, and returns whether that has worked.</summary>
    public Func<Task<bool>> TakeLastPoint { get; set; } = () => Task.FromResult(false);

    /// <summary>Says how to enter a restored cluster that has no users; null for any other cluster.</summary>
    public string? LoginWarning { get; set; }

    /// <summary>The other history that this node has met while it serves; null if there is none.</summary>
    public string? HistoryWarning
    {
        get => _historyWarning;
        set => _historyWarning = value;
    }

    /// <inheritdoc cref="KnownHistories.Choice"/>
    public HistoryChoice? HistoryChoice { get; set; }

    /// <summary>Those of the links and of HTTPS.</summary>
    public CertificatesInUse Certificates { get; } = new();

    /// <summary>A group with a replica here refuses writes, because no majority of its nodes has room on disk.
    /// </summary>
    public bool RefusesWrites
    {
        get => _refusesWrites;
        set => _refusesWrites = value;
    }

    /// <summary>As of the node's last tick.</summary>
    public bool LeadsMetaGroup
    {
        get => _leadsMetaGroup;
        set => _leadsMetaGroup = value;
    }

    /// <summary>Completes, with the reason, when a restart has been due for <c>liveness.exit-after</c>.</summary>
    public Task<string> GaveUp => _gaveUp.Task;

    public void GiveUp(string reason) => _gaveUp.TrySetResult(reason);
}
