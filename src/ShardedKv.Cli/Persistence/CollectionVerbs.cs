using System.CommandLine;
using ShardedKv.Cli.Credentials;
using ShardedKv.Cli.Keys;
using ShardedKv.Cli.Options;
using ShardedKv.Cli.Terminal;
using ShardedKv.Client;
using ShardedKv.Core.Collections;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;

namespace ShardedKv.Cli.Persistence;

/// <summary>The commands that list, migrate and drop typed collections and their indexes.</summary>
internal static class CollectionVerbs
{
    private const string Repeatable = " If it is interrupted, run it again.";

    public static Command List() => Create(
        new("collections", "List the collections. Shows their indexes, and what is wrong with them."),
        async (client, _, cancellation) =>
        {
            var notes = await CollectionNotes.AllAsync(client, ReadTier.Linearizable, cancellation)
                .ToLookupAsync(one => one.Collection, one => one.Note, cancellationToken: cancellation)
                .ConfigureAwait(false);
            var rows = await CollectionChanges.AllAsync(client, cancellation)
                .SelectMany(one => RowsOf(one.Store.Name, one.Definition, [.. notes[one.Store.Name]]))
                .ToListAsync(cancellation).ConfigureAwait(false);
            return rows.Count == 0
                ? "The store has no collections."
                : TextTable.Of(["COLLECTION", "LAYOUT", "INDEX", "KIND", "STATE", "PROBLEM"], rows).TrimEnd();
        });

    public static Command Migrate() => Change(
        new(
            "migrate-collection",
            "Give an older collection local indexes. They are faster. It serves meanwhile, but from "
            + "the start, programs with older packages can no longer put or look up. This cannot be undone."
            + Repeatable),
        async (store, _, cancellation) =>
            await new CollectionChanges(store).MigrateAsync(cancellation).ConfigureAwait(false)
                ? "The collection has been migrated."
                : "The collection has local indexes already.");

    public static Command DropIndex()
    {
        var index = new Argument<string>("index") { Description = "The index's name." };
        var command = Change(
            new(
                "drop-index",
                "Remove an index of a collection. The values stay. A program that still defines the index adds it "
                + "again. Exit code 1 if there is no such index." + Repeatable),
            async (store, arguments, cancellation) => await new CollectionChanges(store)
                .DropIndexAsync(arguments.GetValue(index)!, cancellation).ConfigureAwait(false)
                    ? "The index has been dropped."
                    : throw new UsageException(
                        "The collection has no such index. See 'skv collections'.", ExitCode.Failed));
        command.Arguments.Add(index);
        return command;
    }

    public static Command Drop()
    {
        var yes = new Option<bool>("--yes") { Description = "Delete the values. Without this, they are only counted." };
        return Change(
            new("drop-collection", "Delete a collection and its values." + Repeatable) { yes },
            async (store, arguments, cancellation) =>
            {
                var count = new Scan(store.Keys.Values) { Content = ScanContent.Count };
                var values = ((Scanned)await store.Whole.SendAsync(count, cancellation).ConfigureAwait(false)).Count;
                if (!arguments.GetValue(yes))
                {
                    throw new UsageException($"This would delete {values} values for good. To do so, add --yes.");
                }

                await new CollectionChanges(store).DropAsync(cancellation).ConfigureAwait(false);
                return $"The collection and its {values} values have been deleted.";
            });
    }

    private static IEnumerable<string[]> RowsOf(string name, StoredCollection definition, CollectionNote[] notes) =>
        definition.Indexes.Cast<StoredIndex?>().DefaultIfEmpty().Select(index => (string[])
        [
            MessageText.Cell(name),
            definition.Layout.ToString().ToLowerInvariant(),
            index?.Name ?? "",
            index?.Kind ?? "",
            index is null ? "" : index.IsComplete ? "complete" : "building",
            MessageText.Cell(
                string.Join(
                    ' ',
                    notes.Where(note => note.Index == "" || note.Index == index?.Name).Select(note => note.Text)
                        .Concat(AdviceFor(definition.Layout)))),
        ]);

    private static string[] AdviceFor(CollectionLayout layout) => layout switch
    {
        CollectionLayout.Migrating => ["Unless it is still running, repeat 'skv migrate-collection'."],
        CollectionLayout.Dropping => ["Unless it is still running, repeat 'skv drop-collection'."],
        _ => [],
    };

    private static Command Change(
        Command command, Func<CollectionStore, ParseResult, CancellationToken, Task<string>> change)
    {
        var name = new Argument<string>("name")
        {
            Description = "The collection's name as 'skv collections' shows it, with the prefix of its view.",
        };
        command.Arguments.Add(name);
        return Create(command, async (client, arguments, cancellation) =>
        {
            var store = new CollectionStore(client, new(TextKeys.Of(arguments.GetValue(name)!)));
            return await store.ReadDefinitionAsync(cancellation).ConfigureAwait(false)
                is null or { Layout: CollectionLayout.Dropped }
                ? throw new UsageException("The store has no such collection. See 'skv collections'.", ExitCode.Failed)
                : await change(store, arguments, cancellation).ConfigureAwait(false);
        });
    }

    /// <param name="run">Returns the text to print.</param>
    private static Command Create(Command command, Func<KvClient, ParseResult, CancellationToken, Task<string>> run)
    {
        var (connection, timeout) = (new ConnectionOptions(), SharedOptions.Timeout("How long to try each step."));
        connection.AddTo(command);
        command.Options.Add(timeout);
        command.SetAction(async (arguments, cancellation) =>
        {
            var patience = DurationOption.Read("--timeout", arguments.GetValue(timeout)!);
            using var client = new KvClient(connection.Read(arguments) with { Timeout = patience });
            try
            {
                await Output.LineAsync(await run(client, arguments, cancellation).ConfigureAwait(false))
                    .ConfigureAwait(false);
            }
            catch (Exception failure) when (failure is KvException or ArgumentException)
            {
                var code = failure is KvException { Reply: { } reply } ? StoreVerb.Code(reply) : ExitCode.Refused;
                throw new UsageException(failure.Message, code);
            }
        });
        return command;
    }
}
