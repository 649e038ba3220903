using System.Buffers.Text;
using System.Text;
using ShardedKv.Core.Http;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Node.Http.Problems;

namespace ShardedKv.Node.Http.Targets;

/// <summary>What follows <c>/v1/controller/</c>: <c>join</c>, <c>leave</c>, <c>move</c>, <c>drain</c> and
/// <c>cancel</c>, <c>query</c> with <c>number</c> in the query,
/// <c>operations</c> and <c>operations/{id}</c>. All take <c>timeout</c>, the last three <c>read</c>.</summary>
/// <param name="Operation">Absent when the path names none.</param>
/// <param name="Timeout">How long the caller waits; absent when it says nothing.</param>
/// <param name="Number">Absent when the query names none: the latest.</param>
/// <param name="Tier">Linearizable or Eventual; absent when the query names none.</param>
internal sealed record ControllerTarget(
    HttpRoute Route,
    RequestId? Operation = null,
    TimeSpan? Timeout = null,
    ConfigNumber? Number = null,
    ReadTier? Tier = null)
{
    /// <summary>The segment after <c>/v1/controller/</c>.</summary>
    public string Name => Route.Path.Split('/')[3];

    /// <param name="argument">What the path has in place of the route's parameter.</param>
    /// <returns>Null if the argument is not the id of an operation.</returns>
    public static ControllerTarget? Of(HttpRoute route, ReadOnlySpan<char> argument)
    {
        if (!ReferenceEquals(route, ClusterRoutes.Operation))
        {
            return new ControllerTarget(route);
        }

        return Guid.TryParseExact(argument, "n", out var id) ? new ControllerTarget(route, new RequestId(id)) : null;
    }

    /// <returns>Null when the query is good.</returns>
    public Problem? ReadQuery(ReadOnlySpan<char> text, out ControllerTarget target)
    {
        target = this;
        var pairs = new QueryPairs(text);
        while (pairs.TryNext(out var name, out var value))
        {
            if (value is null)
            {
                return RequestProblems.MalformedPercentEncoding;
            }

            if (!Route.TakesInQuery(name))
            {
                return ControllerProblems.UnknownParameter(Name, name.ToString(), QuotedText.Listed(Route.QueryNames));
            }

            var fault = name switch
            {
                QueryNames.Number when target.Number is null => AddNumber(ref target, value),
                QueryNames.Read when target.Tier is null => AddRead(ref target, value),
                QueryNames.Timeout when target.Timeout is null => AddTimeout(ref target, value),
                _ => RequestProblems.RepeatedParameter(name.ToString()),
            };
            if (fault is not null)
            {
                return fault;
            }
        }

        return null;
    }

    private static Problem? AddNumber(ref ControllerTarget target, byte[] value)
    {
        if (!Utf8Parser.TryParse(value, out long number, out var used) || used != value.Length || number < 0)
        {
            return ControllerProblems.MalformedNumber;
        }

        target = target with { Number = new ConfigNumber(number) };
        return null;
    }

    private static Problem? AddRead(ref ControllerTarget target, byte[] value)
    {
        ReadTier? tier = Encoding.UTF8.GetString(value) switch
        {
            "linearizable" => ReadTier.Linearizable,
            "eventual" => ReadTier.Eventual,
            _ => null,
        };
        target = target with { Tier = tier };
        return tier is null ? ControllerProblems.UnknownRead : null;
    }

    private static Problem? AddTimeout(ref ControllerTarget target, byte[] value)
    {
        target = target with { Timeout = DurationText.Read(value) };
        return DurationText.IsTimeout(target.Timeout) ? null : RequestProblems.MalformedTimeout;
    }
}
