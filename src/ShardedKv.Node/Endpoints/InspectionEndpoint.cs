using System.IO.Pipelines;
using System.Text.Json.Serialization.Metadata;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Security;
using ShardedKv.Http.Json;
using ShardedKv.Http.Problems;
using ShardedKv.Http.Routes;
using ShardedKv.Node.Admission;
using ShardedKv.Node.Door;
using ShardedKv.Node.Http;
using ShardedKv.Node.Http.Targets;

namespace ShardedKv.Node.Endpoints;

/// <summary>The endpoints of <see cref="InspectionRoutes"/>.</summary>
internal sealed class InspectionEndpoint(IStoreDoor door, HttpSettings settings)
{
    private static ContractJsonContext Types => ContractJson.Types;

    private static Problem NoConfiguration =>
        ReplyProblems.NotServing("This node has not received the cluster's configuration yet.");

    public Task LocksAsync(Exchange exchange, RequestQuery query) =>
        ListAsync(exchange, query, ScanView.Locks, InspectionJson.LocksOf, Types.LocksDocument);

    public Task SizesAsync(Exchange exchange, RequestQuery query) => ListAsync(
        exchange, query, ScanView.Sizes, page => InspectionJson.SizesOf(page.Rows, page.Next), Types.KeySizesDocument);

    public async Task LargestAsync(Exchange exchange, RequestQuery query)
    {
        var search = new LargestKeys(
            query.Range, query.KeyOf(QueryNames.After), RanksOf(query), query.NumberOf(QueryNames.MinBytes) ?? 0);
        var time = query.Timeout ?? settings.Deadline;
        if (await search.RunAsync(StoreOf(exchange), door, time, exchange.Gone).ConfigureAwait(false) is { } failure)
        {
            await exchange.ProblemAsync(ReplyProblems.Of(failure)).ConfigureAwait(false);
            return;
        }

        var document = InspectionJson.SizesOf(search.Found, search.Next);
        document.PauseMs = search.Next is null ? null : ContractJson.MillisecondsOf(search.Pause);
        await SendAsync(exchange, document, Types.KeySizesDocument).ConfigureAwait(false);
    }

    public async Task KeyInfoAsync(Exchange exchange, RequestQuery query)
    {
        if (query.KeyOf(QueryNames.Key) is not { } key)
        {
            var noKey = new Problem(ProblemTypes.Malformed, "Name the key with the parameter key or key64.");
            await exchange.ProblemAsync(noKey).ConfigureAwait(false);
            return;
        }

        var reply = await StoreOf(exchange).AskAsync(new Get(key), query.Timeout).ConfigureAwait(false);
        if (reply is not (Found or NotFound))
        {
            await exchange.ProblemAsync(ReplyProblems.Of(reply)).ConfigureAwait(false);
            return;
        }

        var info = await door.KnownRecordAsync().ConfigureAwait(false) is { Configurations.IsEmpty: false } known
            ? InspectionJson.InfoOf(key, reply as Found, known)
            : null;
        await AnswerAsync(exchange, info, Types.KeyInfoDocument, () => NoConfiguration).ConfigureAwait(false);
    }

    public async Task HotKeysAsync(Exchange exchange, RequestQuery query)
    {
        if (await door.KnownRecordAsync().ConfigureAwait(false) is not { Configurations.IsEmpty: false } cluster)
        {
            await exchange.ProblemAsync(NoConfiguration).ConfigureAwait(false);
            return;
        }

        var (keys, missing) = await door.HotKeysAsync(query.Range, exchange.Gone).ConfigureAwait(false);
        var readable = keys
            .Where(hot => exchange.Caller.Rights.On(hot.Key).HasFlag(KeyRights.Read))
            .Where(hot => settings.KeyRing?.Hides(Key.Of(hot.Key)) != true)
            .Take(RanksOf(query));
        var document = new HotKeysDocument
        {
            Keys = [.. readable.Select(hot => InspectionJson.HotKeyOf(hot, cluster))],
            MissingNodes = [.. missing.Select(node => node.Value)],
        };
        await SendAsync(exchange, document, Types.HotKeysDocument).ConfigureAwait(false);
    }

    public async Task SettingsAsync(Exchange exchange, RequestQuery query)
    {
        var name = query.TextOf(QueryNames.Node);
        try
        {
            var document = await door.SettingsAsync(name is null ? null : new NodeName(name), exchange.Gone)
                .ConfigureAwait(false);
            await AnswerAsync(exchange, document, Types.SettingsDocument, NoSuchNode).ConfigureAwait(false);
        }
        catch (TimeoutException failure)
        {
            await exchange.ProblemAsync(ReplyProblems.NotServing($"The settings are unavailable: {failure.Message}."))
                .ConfigureAwait(false);
        }

        Problem NoSuchNode() => new(ProblemTypes.Malformed, $"The cluster has no node '{QuotedText.Excerpt(name!)}'.");
    }

    public async Task BackupsAsync(Exchange exchange)
    {
        var document = await door.BackupsAsync(exchange.Gone).ConfigureAwait(false);
        await AnswerAsync(exchange, document, Types.BackupsDocument, () => NoConfiguration).ConfigureAwait(false);
    }

    /// <summary>Sends the document, or the problem if there is no document.</summary>
    internal static ValueTask<FlushResult> AnswerAsync<T>(
        Exchange exchange, T? document, JsonTypeInfo<T> type, Func<Problem> problem)
        where T : class =>
        document is null ? exchange.ProblemAsync(problem()) : SendAsync(exchange, document, type);

    private static int RanksOf(RequestQuery query) =>
        (int?)query.NumberOf(QueryNames.Limit) ?? InspectionRoutes.UsualRanks;

    private static ValueTask<FlushResult> SendAsync<T>(Exchange exchange, T document, JsonTypeInfo<T> type) =>
        exchange.ContentAsync(ContractJson.Line(document, type), "application/json");

    private MeteredStore StoreOf(Exchange exchange) => new(exchange.Store, exchange.Memory, settings.Deadline);

    private async Task ListAsync<T>(
        Exchange exchange, RequestQuery query, ScanView view, Func<Scanned, T> describe, JsonTypeInfo<T> type)
        where T : class
    {
        var scan = ScanEndpoint.ScanOf(query) with { View = view };
        var reply = await StoreOf(exchange).AskAsync(scan, query.Timeout).ConfigureAwait(false);
        await AnswerAsync(exchange, reply is Scanned page ? describe(page) : null, type, () => ReplyProblems.Of(reply))
            .ConfigureAwait(false);
    }
}
