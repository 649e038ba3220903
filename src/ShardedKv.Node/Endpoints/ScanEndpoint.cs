using System.Buffers;
using ShardedKv.Core.Requests;
using ShardedKv.Http.Json;
using ShardedKv.Http.Problems;
using ShardedKv.Http.Routes;
using ShardedKv.Node.Admission;
using ShardedKv.Node.Http;
using ShardedKv.Node.Http.Problems;
using ShardedKv.Node.Http.Targets;

namespace ShardedKv.Node.Endpoints;

/// <summary><c>GET /v1/kv</c> without a key: the keys of all shards in order, a part at a time.</summary>
internal sealed class ScanEndpoint(HttpSettings settings)
{
    /// <summary>For the answer to most scans, twice <see cref="Scan.BytesMax"/> in JSON.</summary>
    private const int SpareBytesMax = 8 * 1024 * 1024;

    /// <summary>An answer's memory for the next one: arrays of megabytes are dear to the collector. Null while it is used.</summary>
    private ArrayBufferWriter<byte>? _spare;

    public static Scan ScanOf(in RequestQuery query)
    {
        var scan = new Scan(query.Range)
        {
            After = query.KeyOf(QueryNames.After),
            Descending = query.TextOf(QueryNames.Order) == "descending",
            Content = query.TextOf(QueryNames.Content) switch
            {
                "keys" => ScanContent.Keys,
                "count" => ScanContent.Count,
                _ => ScanContent.Values,
            },
        };
        return query.NumberOf(QueryNames.Limit) is { } limit ? scan with { Limit = (int)limit } : scan;
    }

    public async Task HandleAsync(Exchange exchange, RequestTarget target)
    {
        if (exchange.Method != "GET")
        {
            // Any other method wants a key.
            await exchange.ProblemAsync(RequestProblems.EmptyKey).ConfigureAwait(false);
            return;
        }

        var tier = ReadTier.Linearizable;
        var seen = SessionToken.Empty;
        if ((target.ReadQuery(out var query) ?? ReadChoice.Read(exchange, target.Route, query, out tier, out seen))
            is { } fault)
        {
            await exchange.ProblemAsync(fault).ConfigureAwait(false);
            return;
        }

        var scan = ScanOf(query) with { Tier = tier };
        var reply = await new MeteredStore(exchange.Store, exchange.Memory, settings.Deadline)
            .AskAsync(scan, query.Timeout).ConfigureAwait(false);
        exchange.SetSession(seen.After(reply), reply);
        if (reply is Scanned scanned)
        {
            var json = Interlocked.Exchange(ref _spare, null) ?? new ArrayBufferWriter<byte>();
            await exchange.ContentAsync(ScanJson.Write(json, scanned, scan.Content), "application/json")
                .ConfigureAwait(false);
            json.ResetWrittenCount();
            _spare = json.Capacity <= SpareBytesMax ? json : null;
        }
        else
        {
            await exchange.ProblemAsync(ReplyProblems.Of(reply)).ConfigureAwait(false);
        }
    }
}
