using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;

namespace ShardedKv.Actors.Regions;

/// <summary>Records what a node is waiting for before it first serves requests, so that failures can name the cause.
/// The class is thread-safe.</summary>
internal sealed class StartWait
{
    private volatile string? _reason;
    private volatile bool _isOver;
    private volatile bool _isRestoring;

    /// <summary>What the node is waiting for, as its health check last reported. It is null once the wait is
    /// over.</summary>
    public string? Reason
    {
        get => _isOver ? null : _reason;
        set => _reason = value;
    }

    /// <inheritdoc cref="IReportsReadiness.IsRestoring"/>
    public bool IsRestoring
    {
        get => _isRestoring;
        set => _isRestoring = value;
    }

    /// <summary>Ends the wait permanently, because the failures of a node that has served have other causes.</summary>
    public void End() => _isOver = true;

    /// <summary>Puts the cause before a failure's own text, which names only the symptom.</summary>
    public string Explain(string failure) =>
        Reason is { } reason ? $"this node is not ready: {reason}; {failure}" : failure;

    /// <summary>Adds the cause to a failure reply while the node is starting.</summary>
    /// <param name="knowsShards">Whether the node has the shard map. Until it does, its queues are full because
    /// requests wait for the map, and not because of overload.</param>
    public KvReply Explain(KvReply reply, bool knowsShards) => reply switch
    {
        Unavailable unavailable when Reason is not null => new Unavailable(Explain(unavailable.Reason)),
        Busy when !knowsShards && Reason is not null => new Unavailable(Explain("this attempt did nothing")),
        ManyAnswered many => many with { Replies = [.. many.Replies.Select(part => Explain(part, knowsShards))] },
        _ => reply,
    };
}
