using System.Text;
using ShardedKv.Core.Http;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Node.Http.Problems;

namespace ShardedKv.Node.Http.Targets;

/// <summary>The query of a watch: <c>key</c>, <c>prefix</c>, <c>from</c> and <c>to</c> as <see cref="KeyParameter"/> has them; <c>since</c>, <c>content</c> and <c>timeout</c>. Each at most once.</summary>
/// <param name="Since">Null: from now on.</param>
/// <param name="Timeout">Absent when the node's default deadline applies.</param>
internal readonly record struct WatchQuery(KeyRange Range, SessionToken? Since, bool HasValues, TimeSpan? Timeout)
{
    public static Problem? Parse(ReadOnlySpan<char> text, out WatchQuery query)
    {
        query = new WatchQuery(KeyRange.All, null, true, null);
        if (RangeQuery.Read(text, ref query, Add) is { } fault)
        {
            return fault;
        }

        return query.Range is { From: { } from, To: { } to } && to <= from ? RequestProblems.NothingToWatch : null;
    }

    private static Problem? Add(ref WatchQuery query, RangeParameter parameter) =>
        parameter is { IsKey: true, Word: not "after" } ? AddKey(ref query, parameter) : AddChoice(ref query, parameter.Word, parameter.Value);

    private static Problem? AddKey(ref WatchQuery query, RangeParameter parameter)
    {
        if (KeyParameter.Read(parameter.Given, parameter.Value, out var key) is { } fault)
        {
            return fault;
        }

        if (key is { } bound)
        {
            query = query with { Range = KeyParameter.Narrow(query.Range, parameter.Word, bound) };
        }

        // All keys are not what somebody wants who names one and has lost its text.
        return key is null && parameter.Word == "key" ? RequestProblems.EmptyWatchedKey : null;
    }

    private static Problem? AddChoice(ref WatchQuery query, string word, byte[] value)
    {
        var text = Encoding.UTF8.GetString(value);
        switch (word)
        {
            case QueryNames.Since:
                // Without a text it is a fault, too: from now on, changes would be missed.
                var isToken = SessionToken.TryParse(text, out var since);
                query = query with { Since = since };
                return isToken ? null : RequestProblems.MalformedSince;
            case QueryNames.Content:
                query = query with { HasValues = text == "values" };
                return text is "values" or "keys" ? null : RequestProblems.UnknownWatchContent;
            case QueryNames.Timeout:
                query = query with { Timeout = DurationText.Read(value) };
                return DurationText.IsTimeout(query.Timeout) ? null : RequestProblems.MalformedTimeout;
            default:
                return RequestProblems.UnknownWatchParameter(word);
        }
    }
}
