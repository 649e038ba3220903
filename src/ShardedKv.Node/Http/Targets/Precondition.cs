using Microsoft.Extensions.Primitives;
using Microsoft.Net.Http.Headers;
using ShardedKv.Core.Requests;
using ShardedKv.Http.Problems;
using ShardedKv.Node.Http.Problems;

namespace ShardedKv.Node.Http.Targets;

/// <summary>The condition of a write: <c>If-Match</c> names a revision or asks for a key that is there, <c>If-None-Match: *</c> for an absent one
/// (RFC 9110 §13), and <c>if-value</c> in the query names a value. At most one, and with PUT and DELETE alone.</summary>
internal static class Precondition
{
    /// <returns>Null when the request is good.</returns>
    /// <param name="condition">Null when the request has none.</param>
    public static Problem? Read(Exchange exchange, byte[]? ifValue, out Condition? condition)
    {
        condition = ifValue is null ? null : new IfValue(ifValue);
        var (match, noneMatch) = (exchange.IfMatch, exchange.IfNoneMatch);
        var given = (match.Count > 0 ? 1 : 0) + (noneMatch.Count > 0 ? 1 : 0) + (ifValue is null ? 0 : 1);
        if (given == 0)
        {
            return null;
        }

        if (exchange.Method is not ("PUT" or "DELETE"))
        {
            return RequestProblems.ConditionNotTaken;
        }

        if (given > 1)
        {
            return RequestProblems.TwoConditions;
        }

        if (match.Count > 0)
        {
            return ReadMatch(match, out condition);
        }

        if (noneMatch.Count > 0)
        {
            condition = noneMatch.ToString() == "*" ? new IfAbsent() : null;
        }

        return condition is null ? RequestProblems.MalformedCondition : null;
    }

    /// <summary>Tags are compared strongly here: a weak one, or one that this store has never given, is no revision of any key.</summary>
    private static Problem? ReadMatch(StringValues match, out Condition? condition)
    {
        condition = null;
        if (!EntityTag.TryReadList(match, out var tags))
        {
            return RequestProblems.MalformedCondition;
        }

        if (tags.Contains(EntityTagHeaderValue.Any))
        {
            condition = new IfPresent();
            return null;
        }

        foreach (var tag in tags)
        {
            if (!EntityTag.TryRevision(tag, out var revision))
            {
                continue;
            }

            if (condition is IfRevision other && other.Revision != revision)
            {
                return RequestProblems.MalformedCondition;
            }

            condition = new IfRevision(revision);
        }

        return condition is null ? RequestProblems.NeverMatches(match.ToString()) : null;
    }
}
