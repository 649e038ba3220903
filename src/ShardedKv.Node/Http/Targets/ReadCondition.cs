using Microsoft.Net.Http.Headers;
using ShardedKv.Core.Requests;
using ShardedKv.Http.Problems;
using ShardedKv.Node.Http.Problems;

namespace ShardedKv.Node.Http.Targets;

/// <summary>What a GET or HEAD asks of the value's revision: <c>If-Match</c> and <c>If-None-Match</c>, judged in this order (RFC 9110 §13.2.2) and only
/// where there is a value.</summary>
/// <param name="match">Null when the request has no such header.</param>
/// <param name="noneMatch">Likewise.</param>
internal sealed class ReadCondition(IList<EntityTagHeaderValue>? match, IList<EntityTagHeaderValue>? noneMatch)
{
    /// <returns>Null when the request is good.</returns>
    /// <param name="condition">Null when the request has none.</param>
    public static Problem? Read(Exchange exchange, out ReadCondition? condition)
    {
        condition = null;
        var (match, noneMatch) = (exchange.IfMatch, exchange.IfNoneMatch);
        if (match.Count + noneMatch.Count == 0)
        {
            return null;
        }

        IList<EntityTagHeaderValue>? wanted = null;
        if (match.Count > 0 && !EntityTag.TryReadList(match, out wanted))
        {
            return RequestProblems.MalformedTags;
        }

        // What a cache says in no known form cannot be what it has: it gets the value.
        var had = noneMatch.Count > 0 && EntityTag.TryReadList(noneMatch, out var tags) ? tags : null;
        condition = new ReadCondition(wanted, had);
        return null;
    }

    public ReadVerdict Of(Revision revision)
    {
        var current = new EntityTagHeaderValue(EntityTag.Of(revision));
        return match is not null && !Has(match, current, isStrong: true) ? ReadVerdict.Failed
            : noneMatch is not null && Has(noneMatch, current, isStrong: false) ? ReadVerdict.NotModified
            : ReadVerdict.Send;
    }

    private static bool Has(IList<EntityTagHeaderValue> tags, EntityTagHeaderValue current, bool isStrong) =>
        tags.Any(tag => tag.Equals(EntityTagHeaderValue.Any) || tag.Compare(current, isStrong));
}
