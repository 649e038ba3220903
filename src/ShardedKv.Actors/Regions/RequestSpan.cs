using System.Diagnostics;
using ShardedKv.Actors.AkkaAdapter;
using ShardedKv.Actors.Metrics;
using ShardedKv.Actors.Traces;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Routing;

namespace ShardedKv.Actors.Regions;

/// <summary>Records a request's trace span in the region. The span lasts from the request's arrival to its reply, and
/// is named after the request's type.</summary>
internal static class RequestSpan
{
    public static RegionClient Traced(this in RegionClient client, KvRequest request) => Spans.AreWanted
        ? client with { Span = Begin(request, client.Ask?.Parent ?? TracedSender.TraceOf(client.Actor), client.Source) }
        : client;

    /// <summary>Records the span of a read that bypassed the router. Such a read takes microseconds, so its span is
    /// created only after it has succeeded.</summary>
    public static void OfDirectRead(
        KvRequest request, RequestDoor door, string? parent, KvReply reply, ShardAssignment? place)
    {
        if (Begin(request, parent, door) is { } span)
        {
            span.SetTag("shardedkv.outcome", RequestWords.OutcomeOf(reply))
                .SetTag("shardedkv.shard", place?.Shard.Value)
                .SetTag("shardedkv.group", place?.Group.ToString()).SetTag("shardedkv.attempts", 1).End();
        }
    }

    /// <param name="way">The router's record of the request; null if the request ended before it reached the
    /// router.</param>
    public static void End(in RegionClient client, KvReply reply, PendingRequest<RegionClient>? way)
    {
        if (client.Span is not { } span)
        {
            return;
        }

        var outcome = RequestWords.OutcomeOf(reply);
        span.SetTag("shardedkv.outcome", outcome);
        if (way is { Attempts: > 0 })
        {
            span.SetTag("shardedkv.shard", way.Shard.Value).SetTag("shardedkv.group", way.Group.ToString())
                .SetTag("shardedkv.attempts", way.Attempts);
        }

        if (RequestWords.IsFailure(outcome))
        {
            span.SetTag("error.type", outcome).SetStatus(ActivityStatusCode.Error, outcome);
        }

        span.End();
    }

    private static Activity? Begin(KvRequest request, string? parent, RequestDoor door) =>
        Spans.Begin(request.Type.Name, parent, door == RequestDoor.Http ? ActivityKind.Internal : ActivityKind.Client)
            ?.SetTag("db.system.name", CallSpans.SystemName).SetTag("db.operation.name", request.Type.Name);
}
