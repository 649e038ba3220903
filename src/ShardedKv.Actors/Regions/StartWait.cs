using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;

namespace ShardedKv.Actors.Regions;

/// <summary>What a node waits for before it first serves requests, for the failures of its callers. Thread-safe.
/// </summary>
internal sealed class StartWait
{
    private volatile string? _reason;
    private volatile bool _isOver;
    private volatile bool _isRestoring;

    /// <summary>As the node's health check last said it. Null once the wait is over.</summary>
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

    /// <summary>For good: the failures of a node that has served have other causes.</summary>
    public void End() => _isOver = true;

    /// <summary>Puts the cause before a failure's own text, which names only the symptom.</summary>
    public string Explain(string failure) =>
        Reason is { } reason ? $"this node is not ready: {reason}; {failure}" : failure;

    /// <param name="knowsShards">Until a node does, its queues are full from waiting and not from overload.</param>
    public KvReply Explain(KvReply reply, bool knowsShards) => reply switch
    {
        Unavailable unavailable when Reason is not null => new Unavailable(Explain(unavailable.Reason)),
        Busy when !knowsShards && Reason is not null => new Unavailable(Explain("this attempt did nothing")),
        ManyAnswered many => many with { Replies = [.. many.Replies.Select(part => Explain(part, knowsShards))] },
        _ => reply,
    };
}
