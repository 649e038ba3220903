using Akka.Actor;
using ShardedKv.Engine.Admission;

namespace ShardedKv.Actors.Regions;

/// <summary>Records whether a node serves requests, and limits the exports and operator calls that wait for its actor.
/// The class is thread-safe.</summary>
/// <remarks>A node that refuses requests still answers operators, who need to find out why. Health checks and metrics
/// are not counted, because they must be answered when everything else is refused.</remarks>
internal sealed class NodeGate(SharedFence fence)
{
    /// <summary>Exports and operator calls that may wait for the node's actor at once.</summary>
    public const int CallsMax = 4_096;

    private volatile string? _closedReason;
    private volatile string? _deathReason;
    private volatile bool _isDrained;
    private int _calls;

    public SharedFence Fence => fence;

    public StartWait Start { get; } = new();

    /// <summary>Why the node takes no requests for now; null if it takes them.</summary>
    public string? ClosedReason
    {
        get => _closedReason;
        set => _closedReason = value;
    }

    /// <summary>A drained node is <see cref="ClosedReason"/> whenever it reaches no other node.</summary>
    public bool IsDrained
    {
        get => _isDrained;
        set => _isDrained = value;
    }

    /// <summary>Why the store has declared this member dead; null if it has not.</summary>
    public string? DeathReason
    {
        get => _deathReason;
        set => _deathReason = value;
    }

    /// <summary>Why requests for keys and locks are refused; null if the node takes them.</summary>
    public string? Refusal => RequestAdmission.Refusal(fence.Current, ClosedReason);

    /// <summary>Sends an export or operator call to the node's actor.</summary>
    /// <exception cref="CallRefusedException">Too many calls are waiting.</exception>
    /// <exception cref="AskTimeoutException">The actor did not answer in time.</exception>
    public async Task<T> AskAsync<T>(IActorRef node, object query, TimeSpan timeout)
    {
        if (Volatile.Read(ref _calls) >= CallsMax)
        {
            throw new CallRefusedException(
                $"{CallsMax} exports and operator calls are already waiting at this node; try again later");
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

/// <summary>Reports that too many calls are waiting at a node. Its base type is the exception that callers already
/// expect from a node that does not answer.</summary>
internal sealed class CallRefusedException(string reason) : AskTimeoutException(reason);
