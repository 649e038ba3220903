using System.Globalization;
using System.Text;
using ShardedKv.Core.Http;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Node.Http.Problems;

namespace ShardedKv.Node.Http.Targets;

/// <summary>The query of a scan: <c>prefix</c>, <c>from</c>, <c>to</c> and <c>after</c>, each as percent-encoded bytes or, with 64 behind its name, in base64url; <c>limit</c>,
/// <c>order</c>, <c>content</c>; <c>timeout</c>, <c>read</c> and <c>max-staleness</c> as a key has them. Each at most once; a bound without a text is none.</summary>
internal readonly record struct ScanQuery(Scan Scan, TimeSpan? Timeout, string? Read, TimeSpan? StalenessMax)
{
    private static readonly ScanQuery Whole = new(new Scan(KeyRange.All), null, null, null);

    public static Problem? Parse(ReadOnlySpan<char> text, out ScanQuery query)
    {
        query = Whole;
        return RangeQuery.Read(text, ref query, Add);
    }

    private static Problem? Add(ref ScanQuery query, RangeParameter parameter) =>
        parameter is { IsKey: true, Word: not "key" } ? AddKey(ref query, parameter) : AddChoice(ref query, parameter.Word, parameter.Value);

    private static Problem? AddKey(ref ScanQuery query, RangeParameter parameter)
    {
        var fault = KeyParameter.Read(parameter.Given, parameter.Value, out var read);
        if (fault is not null || read is not { } key)
        {
            return fault;
        }

        var (scan, word) = (query.Scan, parameter.Word);
        query = query with { Scan = word == "after" ? scan with { After = key } : scan with { Range = KeyParameter.Narrow(scan.Range, word, key) } };
        return null;
    }

    private static Problem? AddChoice(ref ScanQuery query, string word, byte[] value)
    {
        var (scan, text) = (query.Scan, Encoding.UTF8.GetString(value));
        switch (word)
        {
            case QueryNames.Limit:
                var isLimit = int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var limit) && limit is >= 1 and <= Scan.LimitMax;
                query = isLimit ? query with { Scan = scan with { Limit = limit } } : query;
                return isLimit ? null : RequestProblems.MalformedLimit;
            case QueryNames.Order:
                query = query with { Scan = scan with { Descending = text == "descending" } };
                return text is "ascending" or "descending" ? null : RequestProblems.UnknownOrder;
            case QueryNames.Content:
                ScanContent? content = text switch
                {
                    "values" => ScanContent.Values,
                    "keys" => ScanContent.Keys,
                    "count" => ScanContent.Count,
                    _ => null,
                };
                query = query with { Scan = scan with { Content = content ?? default } };
                return content is null ? RequestProblems.UnknownContent : null;
            case QueryNames.Timeout:
                query = query with { Timeout = DurationText.Read(value) };
                return DurationText.IsTimeout(query.Timeout) ? null : RequestProblems.MalformedTimeout;
            case QueryNames.Read:
                query = query with { Read = text };
                return null;
            case QueryNames.MaxStaleness:
                query = query with { StalenessMax = DurationText.Read(value) };
                return query.StalenessMax is { } max && ReadTier.BoundedTier.IsBound(max) ? null : RequestProblems.MalformedStaleness;
            default:
                return RequestProblems.UnknownScanParameter(word);
        }
    }
}
