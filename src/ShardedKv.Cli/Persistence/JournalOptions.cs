using System.CommandLine;
using ShardedKv.Cli.Credentials;
using ShardedKv.Cli.Keys;
using ShardedKv.Cli.Options;
using ShardedKv.Cli.Terminal;
using ShardedKv.Client;
using ShardedKv.Core.Objects;
using ShardedKv.Persistence;
using ShardedKv.Persistence.Access;

namespace ShardedKv.Cli.Persistence;

/// <summary>What the verbs for Akka.Persistence have in common: they connect, open a journal and report failures.
/// </summary>
internal sealed class JournalOptions
{
    private readonly Option<string> _name = NameOption();
    private readonly ConnectionOptions _connection = new();
    private readonly Option<string> _timeout = SharedOptions.Timeout(
        "How long to wait for each page of results, trying each node in turn.");

    public static Option<string> NameOption() => new("--journal")
    {
        Description = "The journal's name, as in the setting akka.persistence.sharded-kv.name.",
        HelpName = "name",
        DefaultValueFactory = _ => "default",
    };

    public void AddTo(Command command)
    {
        command.Options.Add(_name);
        _connection.AddTo(command);
        command.Options.Add(_timeout);
    }

    public async Task<int> RunAsync(ParseResult arguments, Func<JournalBrowser, Task<ExitCode>> read, CancellationToken cancellation)
    {
        var name = arguments.GetValue(_name)!;
        if (!JournalSettings.IsName(name))
        {
            throw new UsageException($"--journal takes {JournalSettings.NameRule}, not '{name}'.");
        }

        var patience = DurationOption.Read("--timeout", arguments.GetValue(_timeout)!);
        using var client = new KvClient(_connection.Read(arguments) with { Timeout = patience });
        try
        {
            if (await JournalBrowser.OpenAsync(new StoreCalls(client, patience, cancellation), name).ConfigureAwait(false) is { } journal)
            {
                return (int)await read(journal).ConfigureAwait(false);
            }

            await ErrorOutput.LineAsync($"The store has no journal named '{name}'. Another name can be given with --journal.")
                .ConfigureAwait(false);
            return (int)ExitCode.Failed;
        }
        catch (IOException failure) when (failure is KvPersistenceException or ObjectException)
        {
            await ErrorOutput.LineAsync(failure.Message).ConfigureAwait(false);
            var reply = (failure as KvPersistenceException)?.Reply ?? (failure as ObjectException)?.Reply;
            return (int)(reply is null ? ExitCode.Refused : StoreVerb.Code(reply));
        }
    }
}
