using System.Text;
using ShardedKv.Actors.Status;
using ShardedKv.Core.Keys;
using ShardedKv.Http.Json;
using ShardedKv.Http.Problems;
using ShardedKv.Node.Door;
using ShardedKv.Node.Http;
using ShardedKv.Node.Http.Targets;
using ShardedKv.Node.Metrics;
using ShardedKv.Node.OpenApi;

namespace ShardedKv.Node.Endpoints;

/// <summary>Status and health: what operators and supervisors ask. None of it takes part in serving requests.</summary>
internal sealed class StatusEndpoint(IStoreDoor door)
{
    private const string TextMediaType = "text/plain; charset=utf-8";

    /// <summary>A node that does not answer within this time is shown without figures.</summary>
    private static readonly TimeSpan StatusDeadline = TimeSpan.FromSeconds(2);

    /// <summary>Collecting metrics takes milliseconds. One at a time, many scrapers cannot take all threads.</summary>
    private static readonly SemaphoreSlim Collecting = new(1);

    private static readonly byte[] LiveText = Encoding.UTF8.GetBytes("live\n");
    private static readonly byte[] ReadyText = Encoding.UTF8.GetBytes("ready\n");

    public static Task OpenApiAsync(Exchange exchange) =>
        exchange.ContentAsync(OpenApiText.Utf8, "application/json").AsTask();

    public Task LivenessAsync(Exchange exchange) => door.RestartReason is { } reason
        ? exchange.ProblemAsync(ReplyProblems.NotServing($"Restart the process: {reason}")).AsTask()
        : exchange.ContentAsync(LiveText, TextMediaType).AsTask();

    public async Task MetricsAsync(Exchange exchange) =>
        await exchange.ContentAsync(await CollectAsync(exchange.Gone).ConfigureAwait(false), MeterCollector.MediaType)
            .ConfigureAwait(false);

    public Task AddressesAsync(Exchange exchange)
    {
        var nodes = door.HttpNodes.ToArray();
        NodeLocationDocument[] locations =
        [
            .. nodes.Where(node => node.IsReadOnly || node.Zone.Length > 0).Select(node => new NodeLocationDocument
            {
                Address = exchange.AddressOf(node.HttpAddress),
                Zone = node.Zone.Length > 0 ? node.Zone : null,
                IsReadOnly = node.IsReadOnly,
            }),
        ];
        var document = new NodeAddressesDocument
        {
            // Clients send any request to these, and a read-only node may be distant or refuse writes.
            Addresses = [.. nodes.Where(node => !node.IsReadOnly).Select(node => exchange.AddressOf(node.HttpAddress))],
            Nodes = locations.Length > 0 ? locations : null,
            ThisNode = OfferTo(exchange),
        };
        var json = ContractJson.Line(document, ContractJson.Types.NodeAddressesDocument);
        return exchange.ContentAsync(json, "application/json").AsTask();
    }

    private AnsweringNodeDocument? OfferTo(Exchange exchange)
    {
        if (door.Led is not var (ranges, hashing))
        {
            return null;
        }

        List<long> bounds = [];
        foreach (var (first, end) in ranges)
        {
            if (bounds is [.., var last] && last == first)
            {
                bounds[^1] = end;
            }
            else
            {
                bounds.AddRange(first, end);
            }
        }

        return new()
        {
            Leads = [.. bounds],
            HashesTags = hashing == KeyHashing.Tag,
            TakesCalls = exchange.Caller.RateLimit is null,
        };
    }

    private async Task<byte[]> CollectAsync(CancellationToken gone)
    {
        await Collecting.WaitAsync(gone).ConfigureAwait(false);
        try
        {
            // Otherwise a connection with many scrapes in a row would keep its thread.
            await Task.Yield();
            return await door.MetricsAsync().ConfigureAwait(false);
        }
        finally
        {
            Collecting.Release();
        }
    }

    public async Task StatusAsync(Exchange exchange, RequestQuery query)
    {
        ClusterStatus status;
        try
        {
            status = await door.StatusAsync(query.Timeout ?? StatusDeadline).ConfigureAwait(false);
        }
        catch (TimeoutException silence)
        {
            await exchange.ProblemAsync(ReplyProblems.NotServing($"The status is unavailable: {silence.Message}."))
                .ConfigureAwait(false);
            return;
        }

        if (exchange.Mount is not null || exchange.IsTls)
        {
            status = status with { Nodes = [.. status.Nodes.Select(node => Under(exchange, node))] };
        }

        await exchange.ContentAsync(StatusJson.Write(status), "application/json").ConfigureAwait(false);
    }

    /// <summary>Clients learn the other nodes from the status, and need their scheme and prefix, too.</summary>
    private static NodeRow Under(Exchange exchange, NodeRow node) =>
        node.HttpAddress is { } address ? node with { HttpAddress = exchange.AddressOf(address) } : node;

    public async Task ReadinessAsync(Exchange exchange)
    {
        switch (await door.HealthAsync().ConfigureAwait(false))
        {
            case NodeHealth.Serving { IsCutOff: true, Warning: var warning }:
                await exchange.ContentAsync(Encoding.UTF8.GetBytes($"ready\nwarning: {warning}\n"), TextMediaType)
                    .ConfigureAwait(false);
                break;
            case NodeHealth.Serving:
                await exchange.ContentAsync(ReadyText, TextMediaType).ConfigureAwait(false);
                break;
            case NodeHealth.NotServing not:
                await exchange.ProblemAsync(ReplyProblems.NotServing(not.Reason)).ConfigureAwait(false);
                break;
            default:
                throw new InvalidOperationException("Unexpected health state.");
        }
    }
}
