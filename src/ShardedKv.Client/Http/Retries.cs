using ShardedKv.Http.Problems;

namespace ShardedKv.Client.Http;

/// <summary>
/// Decides after each attempt whether a request is sent again, and what its caller is told in the end.
/// </summary>
/// <remarks>
/// A write that may have been done is sent until its outcome is known. Any other failure is reported once each of the
/// given addresses has failed. A single address may be a load balancer, whose next node can answer, so it is tried
/// until the time is over.
/// </remarks>
/// <param name="only">The address, if exactly one was given.</param>
/// <param name="waitsForConnection">False: it is final if that address cannot be connected to.</param>
internal sealed class Retries(NodeRequest request, Uri? only, bool waitsForConnection)
{
    /// <summary>A retry with less time would likely be cut off, and turn "not done" into "unknown".</summary>
    private static readonly TimeSpan RetryTimeMin = TimeSpan.FromMilliseconds(250);

    /// <summary>The pause after a rate limit, if the node names no longer one.</summary>
    private static readonly TimeSpan RateLimitPauseMin = TimeSpan.FromMilliseconds(100);

    /// <summary>A first TLS handshake can be slow on a busy machine, so one timeout does not prove that the address
    /// is wrong. A client that does not wait for its first connection gives up after this many.</summary>
    private const int SlowConnectionsMax = 3;

    private readonly OrderedDictionary<Uri, string> _reasons = [];
    private NodeAnswer? _last;
    private NodeAnswer? _refusal;
    private NodeAnswer? _partial;
    private bool _isRetrying;
    private int _slowConnections;

    /// <summary>If another node has failed as well, then that failure is the one that a later retry can overcome.
    /// </summary>
    private bool _allRefuseWrites = true;

    /// <summary>The write may have been done.</summary>
    private bool _isOpen;

    /// <summary>A node may be able to tell whether it was done.</summary>
    private bool _mayLearnOutcome;

    /// <summary>What is known so far. A node's refusal says more than another node's silence.</summary>
    public NodeAnswer Outcome =>
        _partial ?? (_isOpen ? null : _refusal) ?? (_allRefuseWrites ? _last : null) ?? Failure;

    private NodeAnswer Failure => _isOpen || _last is NodeAnswer.Lost
        ? new NodeAnswer.Lost(Reasons) { Foreign = _last?.Foreign }
        : new NodeAnswer.Unreachable(Reasons) { Foreign = _last?.Foreign };

    private string Reasons => string.Join("; ", _reasons.Values.Distinct());

    private bool MayHaveFailedParts => request is { HasParts: true, IsRepeatable: true };

    /// <returns>How long to wait before asking the same node again, or null if no rate limit was reached.</returns>
    public static TimeSpan? RateLimitPause(NodeAnswer answer) => answer switch
    {
        NodeAnswer.Answered { Status: 429, RetryAfter: { } wait } when wait > RateLimitPauseMin => wait,
        NodeAnswer.Answered { Status: 429 } => RateLimitPauseMin,
        _ => null,
    };

    public bool IsWorthSending(Attempt attempt) => !_isRetrying || _isOpen || attempt.Left >= RetryTimeMin;

    /// <returns>The request's final answer, or null if it is to be sent again.</returns>
    public NodeAnswer? After(Attempt attempt, NodeAnswer answer)
    {
        (_last, _isRetrying) = (answer, attempt.IsLast);
        _slowConnections += answer is NodeAnswer.Unreachable { IsSlow: true } ? 1 : 0;
        _allRefuseWrites &= answer.RefusesWrites;
        switch (answer)
        {
            case NodeAnswer.Lost when !request.IsRead:
            case NodeAnswer.Answered { Status: >= 500 and not (501 or 503 or 507) } when !request.IsRead:
                if (!request.IsRepeatable)
                {
                    return answer;
                }

                (_isOpen, _partial) = (true, null);
                _mayLearnOutcome |= !answer.IsLasting;
                break;
            case NodeAnswer.Answered { Status: 503 or 408 }:
                _refusal = answer;
                break;
            case NodeAnswer.Answered when RateLimitPause(answer) is { } pause:
                (_refusal, _reasons[attempt.Node]) = (answer, answer.Words);
                return pause + RetryTimeMin > attempt.Left ? Outcome : null;

            // No node will tell this user any more what became of the earlier attempt.
            case NodeAnswer.Answered { IsAccessDenied: true, Received: not null } denied
                when _isOpen || _partial is not null:
                return _partial ?? new NodeAnswer.Lost($"{Reasons}; the retry was refused: {denied.Words}")
                {
                    Foreign = denied.Problem,
                };

            // This attempt did nothing, which says nothing about an earlier one.
            case { RefusesWrites: true }:
            case NodeAnswer.Answered { Status: 507 } when _isOpen || _partial is not null:
            case NodeAnswer.Answered { IsSuccess: false, Problem.Name: "" } when _isOpen || _partial is not null:
                break;
            case NodeAnswer.Answered { IsSuccess: true, Body: var parts } when MayHaveFailedParts
                && HasStatus(parts, "50"u8):
                _partial = _isOpen ? null : answer;
                _isOpen |= HasStatus(parts, "504"u8);
                _mayLearnOutcome |= _isOpen;
                _reasons[attempt.Node] = "the request failed for some of the keys";
                return IsOver(attempt, answer) ? Outcome : null;
            case NodeAnswer.Answered:
                return answer;
        }

        _reasons[attempt.Node] = answer.Words;
        return IsOver(attempt, answer) ? Outcome : null;
    }

    /// <summary>Some part's problem document has a status that begins so. In JSON, quotes inside a string are escaped, so only a member's name is found.</summary>
    public static bool HasStatus(ReadOnlyMemory<byte> parts, ReadOnlySpan<byte> status) =>
        parts.Span.IndexOf([.. "\"status\":"u8, .. status]) >= 0;

    private bool IsOver(Attempt attempt, NodeAnswer answer)
    {
        if (!attempt.IsLast || _mayLearnOutcome)
        {
            return false;
        }

        return only is null || request.IsPolled || answer switch
        {
            NodeAnswer.Answered { IsSuccess: true } some => !HasStatus(some.Body, "503"u8),
            NodeAnswer.Answered { RetryAfter: { } wait } busy when busy.Is(ProblemTypes.Busy) => wait > attempt.Left,
            { IsLasting: true } or { RefusesWrites: true } => attempt.Node == only,
            NodeAnswer.Unreachable { IsSlow: true } when _slowConnections < SlowConnectionsMax => false,
            NodeAnswer.Unreachable => !waitsForConnection && _refusal is null && _partial is null,
            _ => false,
        };
    }
}
