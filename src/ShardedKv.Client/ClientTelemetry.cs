using System.Diagnostics;
using System.Diagnostics.Metrics;
using ShardedKv.Core.Requests;

namespace ShardedKv.Client;

/// <summary>A span and a duration for each request, named by OpenTelemetry's conventions for database
/// clients.</summary>
/// <remarks>Keys are left out, because they can hold personal data.</remarks>
internal static class ClientTelemetry
{
    public const string Name = "ShardedKv.Client";

    private static readonly ActivitySource Source = new(Name);

    private static readonly Histogram<double> Durations = new Meter(Name).CreateHistogram(
        "db.client.operation.duration",
        "s",
        "The time that a request to the store took, including its retries.",
        tags: null,
        new InstrumentAdvice<double> { HistogramBucketBoundaries = [0.001, 0.005, 0.01, 0.05, 0.1, 0.5, 1, 5, 10] });

    public static Task<KvAnswer> ObserveAsync(KvRequest request, Func<Task<KvAnswer>> send) =>
        Source.HasListeners() || Durations.Enabled ? RecordAsync(request.Type.Name, send) : send();

    /// <summary>Names a node in the request's span. After retries, it is the last one that was asked.</summary>
    public static void Asking(Uri node)
    {
        if (Source.HasListeners() && Activity.Current is { IsStopped: false } span && span.Source == Source)
        {
            span.SetTag("server.address", node.IdnHost).SetTag("server.port", node.Port);
        }
    }

    private static async Task<KvAnswer> RecordAsync(string operation, Func<Task<KvAnswer>> send)
    {
        var tags = new TagList { { "db.system.name", "shardedkv" }, { "db.operation.name", operation } };
        using var span = CallSpans.IsUntraced
            ? null
            : Source.StartActivity(operation, ActivityKind.Client, default(ActivityContext), tags);
        var began = Stopwatch.GetTimestamp();
        string? error = null;
        try
        {
            var answer = await send().ConfigureAwait(false);
            error = answer.Reply.IsResult ? null : answer.Reply.GetType().Name;
            return answer;
        }
        catch (Exception failure)
        {
            error = failure.GetType().Name;
            throw;
        }
        finally
        {
            if (error is not null)
            {
                tags.Add("error.type", error);
                span?.SetTag("error.type", error).SetStatus(ActivityStatusCode.Error);
            }

            Durations.Record(Stopwatch.GetElapsedTime(began).TotalSeconds, tags);
        }
    }
}
