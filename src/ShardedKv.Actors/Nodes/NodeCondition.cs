using ShardedKv.Actors.Certificates;
using ShardedKv.Actors.Security;
using ShardedKv.Engine.Histories;

namespace ShardedKv.Actors.Nodes;

/// <summary>
/// Shares the node's health findings with code that must not wait for the node actor. Any thread may use it.
/// </summary>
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

    /// <summary>Why the process needs a restart, or null if it does not.</summary>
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

    /// <summary>
    /// Returns findings about uses of Akka.NET by the application that are unsafe together with the store.
    /// </summary>
    public Func<IReadOnlyList<Status.HealthFinding>> CallFindings { get; set; } = () => [];

    /// <summary>Takes the last restore point of temporary nodes, and returns whether that has worked.</summary>
    public Func<Task<bool>> TakeLastPoint { get; set; } = () => Task.FromResult(false);

    /// <summary>Explains how to log in to a restored cluster that has no users. Null for any other cluster.</summary>
    public string? LoginWarning { get; set; }

    /// <summary>
    /// Describes another history that this node has encountered while it keeps serving. Null if there is none.
    /// </summary>
    public string? HistoryWarning
    {
        get => _historyWarning;
        set => _historyWarning = value;
    }

    /// <inheritdoc cref="KnownHistories.Choice"/>
    public HistoryChoice? HistoryChoice { get; set; }

    /// <summary>The TLS certificates of the links and of HTTPS.</summary>
    public CertificatesInUse Certificates { get; } = new();

    /// <summary>
    /// True if a group with a replica on this node refuses writes, because no majority of its nodes has free disk
    /// space.
    /// </summary>
    public bool RefusesWrites
    {
        get => _refusesWrites;
        set => _refusesWrites = value;
    }

    /// <summary>
    /// True if this node led the meta group at its last tick. It is false on a stopping node, unless that is
    /// temporary.
    /// </summary>
    public bool LeadsMetaGroup
    {
        get => _leadsMetaGroup;
        set => _leadsMetaGroup = value;
    }

    /// <summary>Completes, with the reason, when a restart has been due for <c>liveness.exit-after</c>.</summary>
    public Task<string> GaveUp => _gaveUp.Task;

    public void GiveUp(string reason) => _gaveUp.TrySetResult(reason);
}
