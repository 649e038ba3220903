using System.Buffers;
using System.CommandLine;
using System.Text;
using ShardedKv.Cli.Options;
using ShardedKv.Cli.Terminal;
using ShardedKv.Http.Json;
using ShardedKv.Http.Routes;
using ShardedKv.Node.Data;

namespace ShardedKv.Cli.Persistence;

/// <summary><c>skv collection</c> and its verbs.</summary>
internal static class CollectionVerbs
{
    private const string Lines = " Each line has an ID, a tab and its value, escaped as 'skv scan' does.";

    private static readonly (string, string?) Whole = (QueryNames.Whole, "true");

    public static Command Create() => new("collection", "Read, change, export, restore or drop a collection.")
    {
        List(),
        Find(),
        Count(),
        Get(),
        Put(),
        DataRepairVerb.Of("delete", RepairRoutes.DeleteValue),
        TransferVerbs.OfCollection.Export(),
        TransferVerbs.OfCollection.Import(),
        TransferVerbs.OfCollection.Restore(),
        DataRepairVerb.Of("drop-index", RepairRoutes.DropIndex),
        DataRepairVerb.Of("drop", RepairRoutes.DropCollection),
        DataRepairVerb.Of("migrate", RepairRoutes.MigrateCollection),
    };

    private static Command List() => Listing(
        new("list", JournalRoutes.Values, "Print the values in the order of their IDs." + Lines, QueryNames.Index,
            QueryNames.Is, QueryNames.Where, QueryNames.Total),
        _ => []);

    private static Command Find()
    {
        var verb = new RouteVerb(
            "find",
            JournalRoutes.Values,
            "Look values up in an index. Exit code 1 if none is found." + Lines,
            QueryNames.Index,
            QueryNames.Is,
            QueryNames.Total);
        var lookup = AddLookup(verb);
        return Listing(verb, arguments =>
            lookup(arguments) is [(_, null), _] && verb.ValueOf(arguments, QueryNames.Where) is null
                ? throw new UsageException("Name an index, or give conditions with --where.")
                : lookup(arguments));
    }

    private static Command Count()
    {
        var verb = new PageVerb(new(
            "count", JournalRoutes.Values, "Print the number of values, or of those that 'find' would print.",
            QueryNames.Index, QueryNames.Is, QueryNames.Total, QueryNames.Offset, QueryNames.Order));
        var lookup = AddLookup(verb.Verb);
        verb.Verb.Command.SetAction(async (arguments, cancellation) =>
        {
            var page = await verb.PagesAsync(
                    arguments, ContractJson.Types.ValuesDocument, (QueryNames.After, _ => null), cancellation,
                    [.. lookup(arguments), (QueryNames.Total, "true"), (QueryNames.Limit, "1")])
                .FirstAsync(cancellation).ConfigureAwait(false);
            await Output.BytesAsync(Encoding.UTF8.GetBytes($"{page.Total}\n")).ConfigureAwait(false);
            await WarnOfUnindexedAsync(page).ConfigureAwait(false);
        });
        return verb.Verb.Command;
    }

    private static Task WarnOfUnindexedAsync(ValuesDocument page) => page.Unindexed is { } ids
        ? ErrorOutput.WarnAsync(
            $"The application has yet to index these values, which may match too: {string.Join(", ", ids)}.")
        : Task.CompletedTask;

    private static Func<ParseResult, (string, string?)[]> AddLookup(RouteVerb verb)
    {
        var index = new Argument<string?>("index")
        {
            Description = "The index's name, as 'skv collections' shows it.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var field = new Argument<string?>("field")
        {
            Description = "Such as dave, 17, true or 2027-01-31T14:05:00Z. A tuple is a JSON list, which may leave out "
                + "its last items. Without a field, only the options limit the values.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        verb.Command.Arguments.Add(index);
        verb.Command.Arguments.Add(field);
        return arguments => arguments.GetValue(index) is not "" and var name
            ? [(QueryNames.Index, name), (QueryNames.Is, arguments.GetValue(field))]
            : throw new UsageException("The index's name is empty.");
    }

    private static Command Listing(RouteVerb route, Func<ParseResult, (string, string?)[]> lookup)
    {
        var limit = WholeNumber.Option<int>("--limit", "Print at most this many values.", 1);
        var csv = new Option<bool>("--csv")
        {
            Description = "Print CSV that is safe to open in a spreadsheet, as 'skv export' does.",
        };
        route.Command.Options.Add(limit);
        route.Command.Options.Add(csv);
        var verb = new PageVerb(route);
        route.Command.SetAction(async (arguments, cancellation) =>
        {
            var (wanted, left) = (arguments.GetValue(limit) ?? int.MaxValue, arguments.GetValue(limit) ?? int.MaxValue);
            Func<ValueDocument, string> lineOf = (arguments.GetValue(csv), verb.Report.WantsJson(arguments)) switch
            {
                (true, true) => throw new UsageException("Give only one of --csv and --json."),
                (true, _) => CsvLineOf,
                (_, true) => value => MessageText.Report(
                    Encoding.UTF8.GetString(ContractJson.Line(value, ContractJson.Types.ValueDocument).Span)),
                _ => LineOf,
            };
            var pages = verb.PagesAsync(
                arguments, ContractJson.Types.ValuesDocument, (QueryNames.After, page => left > 0 ? page.Next : null),
                cancellation,
                [.. lookup(arguments), Whole, (QueryNames.Limit, $"{Math.Min(wanted, JournalRoutes.RowsMax)}")]);
            await foreach (var (number, page) in pages.Index().ConfigureAwait(false))
            {
                var head = number == 0 && arguments.GetValue(csv) ? $"\uFEFF{ExportFile.ListingHeader}\n" : "";
                await Output.BytesAsync(
                    Encoding.UTF8.GetBytes(head + string.Concat(page.Values.Take(left).Select(lineOf))))
                    .ConfigureAwait(false);
                left -= Math.Min(left, page.Values.Length);
                await (number == 0 ? WarnOfUnindexedAsync(page) : Task.CompletedTask).ConfigureAwait(false);
            }

            return left < wanted || lookup(arguments) is []
                ? (int)ExitCode.Ok
                : throw new UsageException("No value was found.", ExitCode.Failed);
        });
        return route.Command;
    }

    private static Command Get()
    {
        var verb = new PageVerb(new(
            "get",
            JournalRoutes.Values,
            "Print one value. A file or a pipe gets its exact bytes. --json adds its revision and its indexed fields. "
            + "Exit code 1 if there is none.",
            [.. JournalRoutes.Values.QueryNames.Where(name => name != QueryNames.Collection)]));
        var id = new Argument<string>("id") { Description = DataParameters.ValueId.Description };
        verb.Verb.Command.Arguments.Add(id);
        verb.Verb.Command.SetAction(async (arguments, cancellation) =>
        {
            var value = await verb.PagesAsync(
                    arguments, ContractJson.Types.ValuesDocument, (QueryNames.After, _ => null), cancellation,
                    (QueryNames.Is, arguments.GetValue(id)), Whole)
                .SelectMany(page => page.Values).FirstOrDefaultAsync(cancellation).ConfigureAwait(false)
                ?? throw new UsageException(
                    $"The collection has no value '{arguments.GetValue(id)}'.", ExitCode.Failed);
            await (Console.IsOutputRedirected && !verb.Report.WantsJson(arguments)
                ? Output.BytesAsync(PayloadView.BytesOf(value))
                : verb.Report.PrintAsync(
                    arguments, value, ContractJson.Types.ValueDocument, one => PayloadView.Of(one) + "\n"))
                .ConfigureAwait(false);
        });
        return verb.Verb.Command;
    }

    private static Command Put()
    {
        var (repair, input) = (new DataRepairVerb("put", RepairRoutes.PutValue), new ValueInput());
        input.AddTo(repair.Verb.Command);
        repair.Verb.Command.SetAction(async (arguments, cancellation) =>
        {
            using var value = new MemoryStream(await input.ReadAsync(arguments, cancellation).ConfigureAwait(false));
            return await repair.RunAsync(arguments, repair.Verb, value, cancellation).ConfigureAwait(false);
        });
        return repair.Verb.Command;
    }

    private static string LineOf(ValueDocument value)
    {
        var text = new ArrayBufferWriter<byte>();
        PrintableText.Write(text, Encoding.UTF8.GetBytes(value.Id));
        text.Write("\t"u8);
        PrintableText.Write(
            text,
            value.Protobuf is { } fields
                ? Encoding.UTF8.GetBytes(string.Join(' ', fields.Split('\n', StringSplitOptions.TrimEntries)))
                : PayloadView.BytesOf(value).Span);
        return Encoding.UTF8.GetString(text.WrittenSpan) + "\n";
    }

    private static string CsvLineOf(ValueDocument value)
    {
        var id = CsvCells.Of(Encoding.UTF8.GetBytes(value.Id), mayBeNegative: false);
        var payload = CsvCells.Of(PayloadView.BytesOf(value).Span, mayBeNegative: true);
        return $"{id.Text},{payload.Text},{id.Base64},{payload.Base64}\n";
    }
}
