using System.Buffers.Text;
using System.Globalization;
using System.Text;
using ShardedKv.Client.Http;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Http.Json;
using ShardedKv.Http.Routes;

namespace ShardedKv.Client;

/// <summary>Builds the requests to <see cref="KeyRoutes"/>, whose arguments are in the query and in headers.</summary>
/// <remarks>Keys are sent in base64url, which needs no escaping and has nothing that a proxy would normalize.</remarks>
internal static class KeyRequests
{
    private static readonly HttpRoute[] Writes = [KeyRoutes.Put64, KeyRoutes.Change64, KeyRoutes.Delete64];

    /// <summary>An operation on one key.</summary>
    public static NodeRequest OfOperation(KvRequest request)
    {
        var key = (QueryNames.Key64, TextOf(request.Key));
        if (request.ReadAt is { } tier)
        {
            return NodeRequest.To(KeyRoutes.List, default, [key, .. QueryOf(tier)])
                .With(StoreHeaders.Object, "head")
                .With(StoreHeaders.UpdateTurn, request.Turn?.ToText());
        }

        var (type, operands) = (request.Type, request.Operands);
        var method = KeyOperations.MethodOf(type);
        var route = Array.Find(Writes, route => route.Method == method)!;
        var isPosted = route.TakesInQuery(QueryNames.Op);
        var noExpiry = isPosted && type.Has(OperandKinds.Expiry) ? "never" : null;
        var body = type.Has(OperandKinds.Number) ? Encoding.ASCII.GetBytes(TextOf(operands.Number)) : operands.Value;
        var expected = operands.Condition is IfValue same ? Base64Url.EncodeToString(same.Value.Span) : null;
        var http = NodeRequest.To(
            route,
            body,
            key,
            (QueryNames.Op, isPosted ? type.Name : null),
            (QueryNames.ExpiresAfter, DurationOf(ContractJson.MillisecondsOf(operands.ExpiresAfter)) ?? noExpiry),
            (QueryNames.IfValue, expected));
        return !type.Has(OperandKinds.Condition) ? http : operands.Condition switch
        {
            IfValue => http,
            IfRevision at => http.With("If-Match", $"\"{TextOf(at.Revision.Value)}\""),
            IfPresent => http.With("If-Match", "*"),
            IfAbsent => http.With("If-None-Match", "*"),
            var other => throw new ArgumentException(
                $"The condition {other?.GetType().Name ?? "null"} is not supported over HTTP.", nameof(request)),
        };
    }

    public static NodeRequest Of(Scan scan)
    {
        var content = scan.Content switch
        {
            ScanContent.Values => null,
            ScanContent.Keys => "keys",
            ScanContent.Count => "count",
            _ => throw new ArgumentException(
                $"The scan content {scan.Content} is not supported over HTTP.", nameof(scan)),
        };

        // A bound that the scan has passed is left out: three of the longest keys would not fit into a request line.
        // But only the lower bound shows that the store's own keys are wanted, and a lookup needs both bounds.
        var isReserved = ReservedKeys.Contains(scan.Range.From.GetValueOrDefault().Span);
        var from = !scan.Descending && !isReserved && scan.After >= scan.Range.From ? null : scan.Range.From;
        var to = scan.Descending && !scan.IsLookup && scan.After <= scan.Range.To ? null : scan.Range.To;
        return NodeRequest.To(
            KeyRoutes.List,
            default,
            [
                (QueryNames.Limit, TextOf(scan.Limit)),
                (QueryNames.From64, TextOf(from)),
                (QueryNames.To64, TextOf(to)),
                (QueryNames.After64, TextOf(scan.After)),
                (QueryNames.Order, scan.Descending ? "descending" : null),
                (QueryNames.Content, content),
                .. QueryOf(scan.Tier),
            ]);
    }

    /// <summary>One long poll. The token is in a header, because the longest one does not fit into a query.</summary>
    public static NodeRequest Of(Watch watch)
    {
        var (from, to) = (TextOf(watch.Range.From) ?? "", TextOf(watch.Range.To) ?? "");
        var poll = NodeRequest.To(KeyRoutes.Watch, default, (QueryNames.From64, from), (QueryNames.To64, to))
            .With("Accept", "application/json")
            .With(StoreHeaders.LastEventId, watch.From?.ToText());
        return poll with { IsPolled = watch.From is not null };
    }

    public static (string Name, string? Value)[] QueryOf(ReadTier tier) => tier switch
    {
        ReadTier.LinearizableTier => [],
        ReadTier.LeaseTier => [(QueryNames.Read, "lease")],
        ReadTier.SessionTier => [(QueryNames.Read, "session")],
        ReadTier.BoundedTier { StalenessMax.TotalMilliseconds: var age } =>
            [(QueryNames.Read, "bounded"), (QueryNames.MaxStaleness, DurationOf((long)age))],
        ReadTier.EventualTier => [(QueryNames.Read, "eventual")],
        _ => throw new ArgumentException(
            $"The read tier {tier.GetType().Name} is not supported over HTTP.", nameof(tier)),
    };

    private static string? DurationOf(long? milliseconds) => milliseconds is { } given ? TextOf(given) + "ms" : null;

    private static string? TextOf(Key? key) => key is { } given ? Base64Url.EncodeToString(given.Span) : null;

    private static string TextOf(long number) => number.ToString(CultureInfo.InvariantCulture);
}
