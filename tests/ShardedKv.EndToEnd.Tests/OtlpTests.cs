using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Logging;

namespace ShardedKv.EndToEnd.Tests;

/// <summary>What a node sends to a collector of OpenTelemetry.</summary>
public sealed class OtlpTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task A_collector_named_in_the_environment_gets_metrics_traces_and_logs_without_keys_or_values()
    {
        using var folder = new TestFolder();
        await using var collector = await Collector.StartAsync();
        await using var cluster = await RunningCluster.StartAsync(
            folder.Sub("data"),
            FreePorts.Blocks(1),
            new Dictionary<string, string>
            {
                ["OTEL_EXPORTER_OTLP_ENDPOINT"] = collector.Address,
                ["OTEL_EXPORTER_OTLP_PROTOCOL"] = "http/protobuf",
                ["OTEL_METRIC_EXPORT_INTERVAL"] = "200",
                ["OTEL_BSP_SCHEDULE_DELAY"] = "200",
                ["OTEL_BLRP_SCHEDULE_DELAY"] = "200",
            },
            "--nodes", "1");
        using var http = new HttpClient { BaseAddress = cluster.Addresses[0] };

        // The client has its request followed, whatever part of all requests is.
        using var put = new HttpRequestMessage(HttpMethod.Put, "/v1/kv/secret-key") { Content = new StringContent("secret value") };
        put.Headers.Add("traceparent", "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01");
        using var stored = await http.SendAsync(put);

        Assert.True(stored.IsSuccessStatusCode);
        await collector.ReceivedAsync("/v1/traces", "PUT /v1/kv/{key}", "commit", "log");
        await collector.ReceivedAsync("/v1/metrics", "shardedkv.request.duration", "sharded-kv");
        await collector.ReceivedAsync("/v1/logs", "n1");
        Assert.DoesNotContain("secret", collector.Everything, StringComparison.Ordinal);
    }

    /// <summary>Takes whatever is sent, and keeps it as text of single bytes: names are UTF-8 in protobuf messages.</summary>
    private sealed class Collector(WebApplication application, ConcurrentQueue<(string Path, string Body)> received) : IAsyncDisposable
    {
        public string Address => application.Urls.Single();

        public string Everything => string.Concat(received.Select(message => message.Body));

        public static async Task<Collector> StartAsync()
        {
            var builder = WebApplication.CreateSlimBuilder();
            builder.Logging.ClearProviders();
            builder.WebHost.UseUrls("http://127.0.0.1:0");
            var received = new ConcurrentQueue<(string, string)>();
            var application = builder.Build();
            application.Run(async context =>
            {
                using var body = new MemoryStream();
                await context.Request.Body.CopyToAsync(body);
                received.Enqueue((context.Request.Path, Encoding.Latin1.GetString(body.ToArray())));
            });
            await application.StartAsync();
            return new Collector(application, received);
        }

        public async Task ReceivedAsync(string path, params string[] texts)
        {
            var began = Stopwatch.GetTimestamp();
            while (string.Concat(received.Where(message => message.Path == path).Select(message => message.Body)) is var all
                && texts.FirstOrDefault(text => !all.Contains(text, StringComparison.Ordinal)) is { } missing)
            {
                Assert.True(Stopwatch.GetElapsedTime(began) < Patience, $"{path} has no '{missing}' in {all.Length} bytes");
                await Task.Delay(TimeSpan.FromMilliseconds(50));
            }
        }

        public ValueTask DisposeAsync() => application.DisposeAsync();
    }
}
