using System.Globalization;
using System.Text;
using System.Text.Unicode;
using ShardedKv.Core.Http;
using ShardedKv.Node.Http.Problems;
using ShardedKv.Node.Journals;

namespace ShardedKv.Node.Http.Targets;

/// <summary>The query of one of the <see cref="JournalRoutes"/>. A member is null if it was not given.</summary>
internal sealed record JournalQuery(HttpRoute Route)
{
    public string Journal { get; init; } = JournalRoutes.UsualJournal;

    public string Id { get; init; } = "";

    public string Prefix { get; init; } = "";

    public string? After { get; init; }

    public long From { get; init; } = 1;

    public int Limit { get; init; } = JournalRoutes.UsualRows;

    public TimeSpan? Timeout { get; init; }

    public static Problem? Parse(RequestTarget target, out JournalQuery query)
    {
        query = new JournalQuery(target.Route);
        if (RangeQuery.Read(target.Query, ref query, Add) is { } fault)
        {
            return fault;
        }

        if (!JournalPages.IsName(query.Journal))
        {
            return Malformed($"{QueryNames.Journal} must have {JournalPages.NameRule}.");
        }

        return ReferenceEquals(target.Route, JournalRoutes.Events) && query.Id.Length == 0
            ? Malformed($"Name the persistence ID with the parameter {QueryNames.Id}.")
            : null;
    }

    private static Problem Malformed(string detail) => new(ProblemTypes.Malformed, detail);

    private static Problem? Add(ref JournalQuery query, RangeParameter parameter)
    {
        if (!query.Route.TakesInQuery(parameter.Given))
        {
            return RequestProblems.NotInQuery(query.Route, query.Route.Path);
        }

        switch (parameter.Word)
        {
            case QueryNames.Timeout:
                query = query with { Timeout = DurationText.Read(parameter.Value) };
                return DurationText.IsTimeout(query.Timeout) ? null : RequestProblems.MalformedTimeout;
            case QueryNames.From or QueryNames.Limit:
                return AddNumber(ref query, parameter);
            default:
                return AddText(ref query, parameter);
        }
    }

    private static Problem? AddNumber(ref JournalQuery query, RangeParameter parameter)
    {
        var isLimit = parameter.Word == QueryNames.Limit;
        var max = isLimit ? JournalRoutes.RowsMax : long.MaxValue;
        if (!long.TryParse(parameter.Value, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            || number < 1 || number > max)
        {
            return Malformed($"{parameter.Word} must be an integer from 1 to {max}.");
        }

        query = isLimit ? query with { Limit = (int)number } : query with { From = number };
        return null;
    }

    private static Problem? AddText(ref JournalQuery query, RangeParameter parameter)
    {
        if (parameter.Value.Length > JournalPages.IdBytesMax || !Utf8.IsValid(parameter.Value))
        {
            return Malformed($"{parameter.Word} must be UTF-8 of at most {JournalPages.IdBytesMax} bytes.");
        }

        var text = Encoding.UTF8.GetString(parameter.Value);
        query = parameter.Word switch
        {
            QueryNames.Journal => query with { Journal = text },
            QueryNames.Id => query with { Id = text },
            QueryNames.Prefix => query with { Prefix = text },
            _ => query with { After = text.Length > 0 ? text : null },
        };
        return null;
    }
}
