using System.Globalization;
using System.Text;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Http;
using ShardedKv.Core.Keys;
using ShardedKv.Node.Http.Problems;

namespace ShardedKv.Node.Http.Targets;

/// <summary>The query of one of the <see cref="InspectionRoutes"/>. A member is null if it was not given.</summary>
internal sealed record InspectionQuery(HttpRoute Route)
{
    public KeyRange Range { get; init; }

    public Key? Key { get; init; }

    public Key? After { get; init; }

    public int? Limit { get; init; }

    public long BytesMin { get; init; }

    public TimeSpan? Timeout { get; init; }

    public NodeName? Node { get; init; }

    public static Problem? Parse(RequestTarget target, out InspectionQuery query)
    {
        query = new InspectionQuery(target.Route);
        return RangeQuery.Read(target.Query, ref query, Add);
    }

    private static Problem? Add(ref InspectionQuery query, RangeParameter parameter)
    {
        if (!query.Route.TakesInQuery(parameter.Given))
        {
            return RequestProblems.NotInQuery(query.Route, query.Route.Path);
        }

        if (parameter.IsKey)
        {
            return AddKey(ref query, parameter);
        }

        switch (parameter.Word)
        {
            case QueryNames.Timeout:
                query = query with { Timeout = DurationText.Read(parameter.Value) };
                return DurationText.IsTimeout(query.Timeout) ? null : RequestProblems.MalformedTimeout;
            case QueryNames.Node:
                query = query with { Node = new NodeName(Encoding.UTF8.GetString(parameter.Value)) };
                return null;
            default:
                return AddNumber(ref query, parameter);
        }
    }

    private static Problem? AddKey(ref InspectionQuery query, RangeParameter parameter)
    {
        var fault = KeyParameter.Read(parameter.Given, parameter.Value, out var key);
        query = key is null ? query : parameter.Word switch
        {
            QueryNames.Key => query with { Key = key },
            QueryNames.After => query with { After = key },
            var bound => query with { Range = KeyParameter.Narrow(query.Range, bound, key.Value) },
        };
        return fault;
    }

    private static Problem? AddNumber(ref InspectionQuery query, RangeParameter parameter)
    {
        var form = query.Route.Parameters.First(known => known.Name == parameter.Word).Form;
        var (min, max) = (form.Minimum ?? 0, form.Maximum ?? long.MaxValue);
        if (!long.TryParse(parameter.Value, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            || number < min || number > max)
        {
            return new Problem(ProblemTypes.Malformed, $"{parameter.Word} must be an integer from {min} to {max}.");
        }

        query = parameter.Word == QueryNames.Limit
            ? query with { Limit = (int)number }
            : query with { BytesMin = number };
        return null;
    }
}
