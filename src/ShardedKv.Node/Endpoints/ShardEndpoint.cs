using System.IO.Pipelines;
using ShardedKv.Actors.Exports;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;
using ShardedKv.Http.Json;
using ShardedKv.Http.Problems;
using ShardedKv.Http.Routes;
using ShardedKv.Node.Backups;
using ShardedKv.Node.Door;
using ShardedKv.Node.Http;
using ShardedKv.Node.Http.Problems;
using ShardedKv.Node.Http.Targets;
using ShardedKv.Storage.Files;

namespace ShardedKv.Node.Endpoints;

/// <summary><c>/v1/shards/{n}/export</c> and <c>/restore</c>: a shard as a whole, out and in.</summary>
/// <remarks>An export waits for its client. Kestrel breaks off one that reads below its minimum rate.</remarks>
internal sealed class ShardEndpoint(IStoreDoor door, HttpSettings settings)
{
    /// <summary>
    /// At once on this node, including those that it passes through. Each of its own has a file as large as its shard,
    /// and pins its store's WAL while that is written.
    /// </summary>
    public const int ExportsMax = 4;

    public const string ExportMediaType = "application/octet-stream";

    public const int ReadBytes = 64 * 1024;

    private static readonly Problem TooManyExports = new(
        ProblemTypes.Busy,
        $"This node is already running its limit of {ExportsMax} exports; nothing was done. Retry later.")
    { RetryAfter = TimeSpan.FromSeconds(1) };

    private static readonly Problem ShardGone = new(
        ProblemTypes.WrongShard, "This node does not serve the shard at the moment. Retry later.")
    { RetryAfter = TimeSpan.FromSeconds(1) };

    private static readonly Problem NobodyKnown = new(
        ProblemTypes.NoLeader,
        "This node has no running replica of the shard's group, and knows no HTTP address of a node that has one. "
        + "Check `skv health`, send the request to another node, or set sharded-kv.node.http-address on every node.")
    { RetryAfter = TimeSpan.FromSeconds(1) };

    private static readonly Problem CutGone = new(
        ProblemTypes.CutGone,
        "No node keeps the shard for this cut any more. The node may have restarted, the group's shards may all have "
        + "been sent, or the cut was left unused for too long.");

    private static readonly Problem OtherShard = new(
        ProblemTypes.Malformed, "The shard in the body does not match the shard in the path.");

    private static readonly Problem BodyTooLong = RequestProblems.BodyTooLong(RestoreCodec.BytesCeiling);

    private int _exports;

    private static Problem NoSuchShard(ShardId shard) => new(
        ProblemTypes.NoSuchShard, $"The newest configuration has no shard {shard.Value}; see /v1/configuration.");

    private static Problem Elsewhere(ShardId shard, CutPlace? cut, string address) => new(
        ProblemTypes.Elsewhere, $"Send the request to {address}.")
    {
        Location = UrlOf(address) + ClusterRoutes.ExportTarget(shard.Value, cut?.ToString()),
    };

    private static string UrlOf(string address) =>
        address.Contains("://", StringComparison.Ordinal) ? address.TrimEnd('/') : $"http://{address}";

    public async Task ExportAsync(Exchange exchange, RequestTarget target)
    {
        var (shard, cut) = (target.Shard, (CutPlace?)target.Query[QueryNames.Cut]);

        // A backup keeps its cut alive by HEAD while all of its exports are running.
        var load = cut is not null && exchange.IsHead ? 0 : 1;
        try
        {
            if (Interlocked.Add(ref _exports, load) > ExportsMax && load > 0)
            {
                await exchange.ProblemAsync(TooManyExports).ConfigureAwait(false);
                return;
            }

            var answer = await door.ExportAsync(shard, cut, target.Query.IsTrue(QueryNames.AsIs), settings.Deadline)
                .ConfigureAwait(false);
            if (answer is ExportAnswer.Ready && exchange.IsHead)
            {
                _ = exchange.Begin(ExportMediaType);
                return;
            }

            if (answer is ExportAnswer.Ready ready)
            {
                await SendAsync(exchange, ready).ConfigureAwait(false);
                return;
            }

            if (answer is ExportAnswer.Elsewhere elsewhere)
            {
                if (await SendThroughRelaysAsync(exchange, shard, cut, elsewhere).ConfigureAwait(false) is not { } rest)
                {
                    return;
                }

                answer = rest;
            }

            var refusal = answer switch
            {
                ExportAnswer.NoSuchShard => NoSuchShard(shard),
                ExportAnswer.Elsewhere { HttpAddress: { } address } =>
                    Elsewhere(shard, cut, exchange.AddressOf(address)),
                ExportAnswer.Elsewhere => NobodyKnown,
                ExportAnswer.CutGone => CutGone,
                ExportAnswer.NotHere => new Problem(ProblemTypes.NoSuchShard, $"This node has no shard {shard.Value}."),
                ExportAnswer.Later later => ReplyProblems.NotServing(later.Reason),
                _ => throw new InvalidOperationException("Unexpected kind of answer."),
            };
            if (refusal.Location is not { } url
                || !await ExportRelay.TryAsync(exchange, url, settings.Https).ConfigureAwait(false))
            {
                await exchange.ProblemAsync(refusal).ConfigureAwait(false);
            }
        }
        finally
        {
            Interlocked.Add(ref _exports, -load);
        }
    }

    /// <returns>What remains to be answered; null if the response is complete or was broken off.</returns>
    private async Task<ExportAnswer?> SendThroughRelaysAsync(
        Exchange exchange, ShardId shard, CutPlace? cut, ExportAnswer.Elsewhere elsewhere)
    {
        if (door.RelayedExports is not { } exports)
        {
            return elsewhere;
        }

        PipeWriter? body = null;
        var rest = await exports
            .FetchAsync(shard.Value, cut?.ToString(), elsewhere, exchange.IsHead ? null : WriteAsync, exchange.Gone)
            .ConfigureAwait(false);
        if (rest is null || body is null)
        {
            return rest;
        }

        // An orderly end would pass half an export off as a whole one.
        exchange.Abort();
        return null;

        async Task WriteAsync(ReadOnlyMemory<byte> piece)
        {
            body ??= exchange.Begin(ExportMediaType);
            if (await body.WriteAsync(piece).ConfigureAwait(false) is { IsCompleted: true } or { IsCanceled: true })
            {
                throw new OperationCanceledException("The client has left.");
            }
        }
    }

    private static async Task SendAsync(Exchange exchange, ExportAnswer.Ready ready)
    {
        OpenExport? open;
        try
        {
            var isSummary = exchange.RequestHeaders.ContainsKey(StoreHeaders.ExportSummary);
            open = ((isSummary ? ready.Summarize : null) ?? ready.Open)();
        }
        catch (StoreException failure) when (failure.IsDiskFull)
        {
            // Not 507, which ends a backup: the room may be back as soon as another export has ended.
            var reason = (failure.InnerException ?? failure).Message;
            await exchange.ProblemAsync(ReplyProblems.NotServing(reason)).ConfigureAwait(false);
            return;
        }
        catch (Exception failure) when (failure is StoreException or ObjectDisposedException)
        {
            await exchange.ProblemAsync(ReplyProblems.NotServing($"The store cannot be read: {failure.Message}")).ConfigureAwait(false);
            return;
        }

        if (open is null)
        {
            await exchange.ProblemAsync(ShardGone).ConfigureAwait(false);
            return;
        }

        using (open)
        {
            await SendAsync(exchange, open, ready.Sent).ConfigureAwait(false);
        }
    }

    private static async Task SendAsync(Exchange exchange, OpenExport export, Action? whenSent)
    {
        var body = exchange.Begin(ExportMediaType);
        try
        {
            while (await export.ReadAsync(body.GetMemory(ReadBytes), CancellationToken.None).ConfigureAwait(false) is > 0 and var read)
            {
                body.Advance(read);

                // Waits while the client does not take what was sent: the only bound that is needed on what lies in memory here.
                var sent = await body.FlushAsync().ConfigureAwait(false);
                if (sent.IsCompleted || sent.IsCanceled)
                {
                    return;
                }
            }

            whenSent?.Invoke();
        }
        catch (Exception failure) when (failure is StoreException or ObjectDisposedException or CoreFormatException)
        {
            // The status has gone out. The missing trailer tells the client as well, if a proxy should close the connection in order.
            exchange.Abort();
        }
    }

    public async Task RestoreAsync(Exchange exchange, ShardId shard)
    {
        if (await RequestBody.ReadAsync(exchange, RestoreCodec.BytesCeiling).ConfigureAwait(false) is not { } body)
        {
            await exchange.ProblemAsync(BodyTooLong).ConfigureAwait(false);
            return;
        }

        if (DigestHeader.Check(exchange, body) is { } wrong)
        {
            await exchange.ProblemAsync(wrong).ConfigureAwait(false);
            return;
        }

        Restore restore;
        try
        {
            restore = RestoreCodec.Decode(body, RestoreCodec.BytesCeiling);
        }
        catch (CoreFormatException failure)
        {
            await exchange.ProblemAsync(new Problem(
                ProblemTypes.Malformed, $"The body is not a valid restore message: {failure.Message}."))
                .ConfigureAwait(false);
            return;
        }

        if (restore.Shard != shard)
        {
            await exchange.ProblemAsync(OtherShard).ConfigureAwait(false);
            return;
        }

        var reply = await RestoreParts.AskAsync(restore, part => exchange.Store.AskAsync(part, settings.Deadline))
            .ConfigureAwait(false);
        if (reply is Restored restored)
        {
            var progress = new RestoredDocument { Rows = restored.Rows };
            var json = ContractJson.Write(progress, ContractJson.Types.RestoredDocument);
            await exchange.ContentAsync(json, "application/json").ConfigureAwait(false);
        }
        else
        {
            await exchange.ProblemAsync(ReplyProblems.Of(reply)).ConfigureAwait(false);
        }
    }
}
