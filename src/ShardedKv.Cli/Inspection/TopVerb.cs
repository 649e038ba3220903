using System.CommandLine;
using ShardedKv.Cli.Terminal;
using ShardedKv.Cli.Verbs;
using ShardedKv.Client.Http;
using ShardedKv.Http.Json;
using ShardedKv.Http.Routes;

namespace ShardedKv.Cli.Inspection;

/// <summary><c>skv top</c>: the busiest or the largest keys.</summary>
internal sealed class TopVerb
{
    private readonly ReportVerb _report = new();
    private readonly PrefixArgument _prefix = new("Only keys that begin with this.");

    private readonly Option<string> _by = new("--by")
    {
        Description = "requests: the rates of the last 5 s, estimated from a sample. size: the lengths of the values. "
            + "That reads all keys, with long pauses while the cluster is in use. "
            + "Above 100 requests per second, it pauses sixty times as long as it reads. Each node samples about "
            + "1,000 requests per second, so the rates of keys with less than 1 % of the requests are rough.",
        DefaultValueFactory = _ => "requests",
    };

    private readonly Option<int> _limit = new("--limit", "-n")
    {
        Description = $"The number of keys, up to {InspectionRoutes.RanksMax}.",
        DefaultValueFactory = _ => InspectionRoutes.UsualRanks,
    };

    public static Command Create()
    {
        var verb = new TopVerb();
        var command = new Command("top", "Show the busiest keys, or the largest.")
        {
            verb._prefix.Argument, verb._by, verb._limit,
        };
        verb._by.CompletionSources.Add("requests", "size");
        verb._report.AddTo(command);
        command.SetAction(verb.RunAsync);
        return command;
    }

    private static string TableOf(HotKeysDocument hot, string which) => hot.Keys.Length == 0
        ? $"No key{which} that you may read was used in the last 5 seconds." + Environment.NewLine
        : TextTable.Of(["REQUESTS/S", "WRITES/S", "SHARD", "KEY"], hot.Keys.Select(key => new[]
        {
            Cells.Number(key.RequestsPerSecond), Cells.Number(key.WritesPerSecond), $"s{key.Shard}",
            Cells.Key(key.Key, key.Key64),
        }));

    private static string TableOf(KeySizesDocument large) => large.Keys.Length == 0
        ? "There are no such keys." + Environment.NewLine
        : TextTable.Of(["SIZE", "EXPIRES IN", "SHARD", "KEY"], large.Keys.Select(key => new[]
        {
            Cells.Size(key.Bytes), Cells.Expiry(key.ExpiresAfterMs), $"s{key.Shard}", Cells.Key(key.Key, key.Key64),
        }));

    private async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellation)
    {
        var limit = arguments.GetValue(_limit);
        if (limit is < 1 or > InspectionRoutes.RanksMax)
        {
            throw new UsageException($"--limit takes a number from 1 to {InspectionRoutes.RanksMax}.");
        }

        var by = arguments.GetValue(_by);
        if (by is not ("requests" or "size"))
        {
            throw new UsageException($"--by takes requests or size, not '{by}'.");
        }

        using var cluster = _report.Connect(arguments);
        await (by == "size"
            ? ShowLargestAsync(arguments, cluster, limit, cancellation)
            : ShowBusiestAsync(arguments, cluster, limit, cancellation)).ConfigureAwait(false);
        return (int)ExitCode.Ok;
    }

    private async Task ShowBusiestAsync(
        ParseResult arguments, ClusterHttp cluster, int limit, CancellationToken cancellation)
    {
        var type = ContractJson.Types.HotKeysDocument;
        var target = InspectionRoutes.HotKeys.TargetWith(_prefix.Read(arguments), (QueryNames.Limit, $"{limit}"));
        var hot = await _report.GetAsync(arguments, cluster, target, type, cancellation).ConfigureAwait(false);
        await _report.PrintAsync(arguments, hot, type, _ => TableOf(hot, _prefix.Words(arguments)))
            .ConfigureAwait(false);
        if (hot.MissingNodes.Length > 0)
        {
            await ErrorOutput.WarnAsync(
                $"The requests at {string.Join(", ", hot.MissingNodes)} are missing, because there was no answer.")
                .ConfigureAwait(false);
        }
    }

    private async Task ShowLargestAsync(
        ParseResult arguments, ClusterHttp cluster, int limit, CancellationToken cancellation)
    {
        var type = ContractJson.Types.KeySizesDocument;
        var (largest, page) = (Array.Empty<KeySizeDocument>(), new KeySizesDocument());
        while (true)
        {
            var target = InspectionRoutes.LargestKeys.TargetWith(
                _prefix.Read(arguments),
                PrefixArgument.After(page.Next64),
                (QueryNames.Limit, $"{limit}"),
                (QueryNames.MinBytes, largest.Length < limit ? null : $"{largest[^1].Bytes + 1}"));
            page = await _report.GetAsync(arguments, cluster, target, type, cancellation).ConfigureAwait(false);
            largest = [.. largest.Concat(page.Keys).OrderByDescending(key => key.Bytes).Take(limit)];
            if (page.Next64 is null)
            {
                break;
            }

            var pause = page.PauseMs > 0
                ? $" Pausing for {Cells.Time(page.PauseMs)}, because the cluster is in use."
                : "";
            await ErrorOutput.LineAsync($"Examined the keys up to {Cells.Key(null, page.Next64)}.{pause}")
                .ConfigureAwait(false);
            await Task.Delay(TimeSpan.FromMilliseconds(page.PauseMs ?? 0), cancellation).ConfigureAwait(false);
        }

        await _report.PrintAsync(arguments, new() { Keys = largest }, type, TableOf).ConfigureAwait(false);
    }
}
