using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;
using ShardedKv.Core.Requests;
using ShardedKv.Testing.Servers;

namespace ShardedKv.Client.Tests;

/// <summary>The client in an application: injection, its health check and its telemetry.</summary>
public sealed class ClientServicesTests
{
    [Fact]
    public async Task The_injected_client_works_and_its_health_follows_the_store()
    {
        await using var node = await StoreInProcess.StartAsync(shards: 4);
        var services = new ServiceCollection().AddLogging().AddShardedKvClient(new KvClientOptions([node.Address]));
        services.AddHealthChecks().AddShardedKvClientCheck(HealthStatus.Degraded);
        await using var provider = services.BuildServiceProvider();
        var health = provider.GetRequiredService<HealthCheckService>();

        await provider.GetRequiredService<KvStore>().PutAsync("k", "v");

        Assert.Equal("v@v1", node.Text("k"));
        Assert.Same(provider.GetRequiredService<KvClient>(), provider.GetRequiredService<IKvStore>());
        Assert.Equal(HealthStatus.Healthy, (await health.CheckHealthAsync()).Status);
        node.Instead = _ => new Unavailable("no leader");
        Assert.Equal(HealthStatus.Degraded, (await health.CheckHealthAsync()).Status);
    }

    [Theory]
    [InlineData("http://127.0.0.1:1", 0)]
    [InlineData("http://127.0.0.1:2", 1)]
    public async Task A_second_registration_with_other_options_is_warned_of(string second, int warnings)
    {
        var log = new WarningLog();
        await using var provider = new ServiceCollection()
            .AddSingleton<ILogger<KvClient>>(log)
            .AddShardedKvClient(new KvClientOptions([new Uri("http://127.0.0.1:1")]))
            .AddShardedKvClient(new KvClientOptions([new Uri(second)]))
            .BuildServiceProvider();

        provider.GetRequiredService<KvClient>();

        Assert.Equal(warnings, log.Lines.Count);
        Assert.All(log.Lines, line => Assert.Contains("only the options of the first call", line, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Each_request_has_a_span_and_a_duration_without_its_key()
    {
        await using var node = await StoreInProcess.StartAsync(shards: 1);
        using var client = new KvClient(new KvClientOptions([node.Address]));
        using var parent = new Activity("test").Start();
        var (spans, durations) = (new ConcurrentQueue<string>(), new ConcurrentQueue<string>());
        using var tracing = new ActivityListener
        {
            ShouldListenTo = source => source.Name == "ShardedKv.Client",
            Sample = (ref options) =>
                options.TraceId == parent.TraceId ? ActivitySamplingResult.AllData : ActivitySamplingResult.None,
            ActivityStopped = span => spans.Enqueue($"{span.Status} {Text(span.TagObjects)}"),
        };
        ActivitySource.AddActivityListener(tracing);
        using var metering = new MeterListener { InstrumentPublished = Listen };
        metering.SetMeasurementEventCallback<double>((_, _, tags, _) =>
        {
            if (Activity.Current?.TraceId == parent.TraceId)
            {
                durations.Enqueue(Text(tags.ToArray()));
            }
        });
        metering.Start();

        await client.PutAsync("secret", "text");
        await Assert.ThrowsAsync<KvRejectedException>(() => client.IncrementAsync("secret"));

        var server = $"127.0.0.1 {node.Address.Port}";
        Assert.Equal([$"Unset shardedkv put {server}", $"Error shardedkv increment {server} Rejected"], spans);
        Assert.Equal(["shardedkv put", "shardedkv increment Rejected"], durations);

        static string Text(IEnumerable<KeyValuePair<string, object?>> tags) =>
            string.Join(' ', tags.Select(tag => tag.Value));

        static void Listen(Instrument instrument, MeterListener listener)
        {
            if (instrument is { Meter.Name: "ShardedKv.Client", Name: "db.client.operation.duration" })
            {
                listener.EnableMeasurementEvents(instrument);
            }
        }
    }

    [Fact]
    public async Task The_stores_own_work_starts_no_trace()
    {
        await using var node = await StoreInProcess.StartAsync(shards: 1);
        using var client = new KvClient(new KvClientOptions([node.Address]));
        var spans = new ConcurrentQueue<Activity>();
        using var tracing = new ActivityListener
        {
            ShouldListenTo = source => source.Name == "ShardedKv.Client",
            Sample = (ref _) => ActivitySamplingResult.AllData,
            ActivityStopped = spans.Enqueue,
        };
        ActivitySource.AddActivityListener(tracing);

        await Task.Run(async () =>
        {
            CallSpans.EnterBackground();
            await client.PutAsync("own", "text");
        });
        await client.DeleteAsync("own");

        var ofNode = spans.Where(span => node.Address.Port.Equals(span.GetTagItem("server.port")));
        Assert.Equal("delete", Assert.Single(ofNode).OperationName);
    }

    private sealed class WarningLog : ILogger<KvClient>
    {
        public List<string> Lines { get; } = [];

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter) => Lines.Add(formatter(state, exception));
    }
}
