using System.Diagnostics.Metrics;
using ShardedKv.EndToEnd.Benchmarks.Bank;

namespace ShardedKv.EndToEnd.Benchmarks.Mixed;

/// <summary>Reports every status 500. The clients would hide one by asking another node, so it is taken from the
/// metrics of this process's HTTP clients, and for skv from the nodes' logs.</summary>
internal sealed class ServerErrors : IDisposable
{
    /// <summary>What a node logs when it answers 500, or finds its own state wrong.</summary>
    private static readonly string[] Signs = ["unhandled exception", "InvariantException"];

    private readonly MeterListener _listener = new();
    private readonly BankNode[] _nodes;
    private readonly Story _story;

    public ServerErrors(BankNode[] nodes, Story story)
    {
        (_nodes, _story) = (nodes, story);
        _listener.InstrumentPublished = (instrument, listener) =>
        {
            if (instrument is { Meter.Name: "System.Net.Http", Name: "http.client.request.duration" })
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        _listener.SetMeasurementEventCallback<double>((_, _, tags, _) => Hear(tags.ToArray()));
        _listener.Start();
    }

    public void CheckLogs() => CheckLogs(_nodes);

    public void CheckLogs(params IEnumerable<BankNode> nodes)
    {
        foreach (var node in nodes)
        {
            using var log =
                new StreamReader(new FileStream(node.LogFile, FileMode.Open, FileAccess.Read, FileShare.ReadWrite));
            while (log.ReadLine() is { } line)
            {
                if (Signs.Any(sign => line.Contains(sign, StringComparison.OrdinalIgnoreCase)))
                {
                    _story.DidNotHold($"{node} logged: {line}");
                }
            }
        }
    }

    public void Dispose() => _listener.Dispose();

    private void Hear(KeyValuePair<string, object?>[] tags)
    {
        if (tags.Any(tag => tag is { Key: "http.response.status_code", Value: 500 }))
        {
            _story.DidNotHold($"a node answered 500: {string.Join(' ', tags)}");
        }
    }
}
