using Akka.Actor;
using Microsoft.Extensions.Logging;
using OpenTelemetry;
using OpenTelemetry.Logs;
using OpenTelemetry.Metrics;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;

namespace ShardedKv.Node.Telemetry;

/// <summary>
/// Sends a stand-alone node's metrics, traces and logs to a collector by OTLP, when the environment names one. Everything about it is set by the variables that OpenTelemetry defines, such as
/// <c>OTEL_EXPORTER_OTLP_ENDPOINT</c>. Applications that embed the store have OpenTelemetry of their own, and add the meter and the source <c>ShardedKv</c> there.
/// </summary>
internal sealed class OtlpExport : IDisposable
{
    private const string Name = "ShardedKv";

    /// <summary>Of the requests that come without a trace; of those with one the client decides.</summary>
    private const double TracedPart = 0.01;

    /// <summary>How long the stop of a node waits for a collector that does not answer.</summary>
    private static readonly TimeSpan LastSendMax = TimeSpan.FromSeconds(2);

    private static readonly string[] _endpoints =
        ["OTEL_EXPORTER_OTLP_ENDPOINT", "OTEL_EXPORTER_OTLP_METRICS_ENDPOINT", "OTEL_EXPORTER_OTLP_TRACES_ENDPOINT", "OTEL_EXPORTER_OTLP_LOGS_ENDPOINT"];

    private readonly MeterProvider _metrics;
    private readonly TracerProvider _traces;
    private readonly ILoggerFactory _logs;

    private OtlpExport(string node, ActorSystem system)
    {
        _metrics = Sdk.CreateMeterProviderBuilder().ConfigureResource(Describe).AddMeter(Name).AddOtlpExporter().Build();
        var traces = Sdk.CreateTracerProviderBuilder().ConfigureResource(Describe).AddSource(Name).AddOtlpExporter();
        if (string.IsNullOrEmpty(Environment.GetEnvironmentVariable("OTEL_TRACES_SAMPLER")))
        {
            traces.SetSampler(new ParentBasedSampler(new TraceIdRatioBasedSampler(TracedPart)));
        }

        _traces = traces.Build();
        _logs = LoggerFactory.Create(logging => logging.AddOpenTelemetry(options =>
        {
            options.IncludeFormattedMessage = true;
            options.SetResourceBuilder(Described()).AddOtlpExporter();
        }));
        ((ExtendedActorSystem)system).SystemActorOf(Props.Create(() => new LogExport(_logs)), "sharded-kv-log-export");

        ResourceBuilder Described()
        {
            var resource = ResourceBuilder.CreateDefault();
            Describe(resource);
            return resource;
        }

        // What the environment says of the service is added last, and wins.
        void Describe(ResourceBuilder resource) => resource.Clear().AddService("sharded-kv", serviceInstanceId: node).AddTelemetrySdk().AddEnvironmentVariableDetector();
    }

    /// <returns>Null: the environment names no collector, or turns OpenTelemetry off.</returns>
    public static OtlpExport? Start(string node, ActorSystem system) =>
        _endpoints.Any(name => !string.IsNullOrEmpty(Environment.GetEnvironmentVariable(name)))
        && !string.Equals(Environment.GetEnvironmentVariable("OTEL_SDK_DISABLED"), "true", StringComparison.OrdinalIgnoreCase)
            ? new OtlpExport(node, system)
            : null;

    public void Dispose()
    {
        var wait = (int)LastSendMax.TotalMilliseconds;
        Parallel.Invoke(() => _metrics.Shutdown(wait), () => _traces.Shutdown(wait));
        _metrics.Dispose();
        _traces.Dispose();
        _logs.Dispose();
    }
}
