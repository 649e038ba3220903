using Akka.Actor;

namespace ShardedKv.Actors.Regions;

/// <summary>What a caller wants from a node.</summary>
internal enum CallKind
{
    /// <summary>A request for keys or locks.</summary>
    Request,

    /// <summary>A whole shard, for a backup.</summary>
    Export,

    /// <summary>The cluster's status or record, or a change to the cluster.</summary>
    Operator,
}

/// <summary>The one point at which a node admits or refuses calls, whichever API they come through.</summary>
/// <remarks>
/// It is thread-safe. Health checks and metrics do not pass it, because they must be answered when everything else is
/// refused. Requests that pass it are then limited by <see cref="RegionAdmission"/>.
/// </remarks>
internal sealed class NodeGate(SharedFence fence)
{
    /// <summary>Exports and operator calls that may wait for the node's actor at once.</summary>
    public const int CallsMax = 4_096;

    private volatile string? _closed;
    private volatile string? _death;
    private int _calls;

    public SharedFence Fence => fence;

    public StartWait Start { get; } = new();

    /// <summary>Why the node takes no requests for now; null if it takes them.</summary>
    public string? Closed
    {
        get => _closed;
        set => _closed = value;
    }

    /// <summary>Null unless the store has declared this member dead.</summary>
    public string? Death
    {
        get => _death;
        set => _death = value;
    }

    /// <summary>A node that refuses requests still answers operators, who need to find out why.</summary>
    /// <returns>Null if the call is admitted.</returns>
    public string? RefusalOf(CallKind kind) => kind switch
    {
        CallKind.Request => fence.Now.Refusal ?? Closed,
        CallKind.Export or CallKind.Operator => Volatile.Read(ref _calls) >= CallsMax
            ? $"{CallsMax} exports and operator calls are already waiting at this node; try again later"
            : null,
        _ => throw new ArgumentOutOfRangeException(nameof(kind), kind, "No rule admits this kind of call."),
    };

    /// <summary>Sends an admitted export or operator call to the node's actor.</summary>
    /// <exception cref="CallRefusedException">The call was not admitted.</exception>
    /// <exception cref="AskTimeoutException">The actor did not answer in time.</exception>
    public async Task<T> AskAsync<T>(CallKind kind, IActorRef node, object query, TimeSpan timeout)
    {
        if (RefusalOf(kind) is { } refusal)
        {
            throw new CallRefusedException(refusal);
        }

        Interlocked.Increment(ref _calls);
        try
        {
            return await node.Ask<T>(query, timeout).ConfigureAwait(false);
        }
        finally
        {
            Interlocked.Decrement(ref _calls);
        }
    }
}

/// <summary>Its base type is the exception that callers already expect from a node that does not answer.</summary>
internal sealed class CallRefusedException(string reason) : AskTimeoutException(reason);
