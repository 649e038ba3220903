using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Invocation;
using ShardedKv.Actors.Settings;
using ShardedKv.Cli.Backups;
using ShardedKv.Cli.Bench;
using ShardedKv.Cli.Certificates;
using ShardedKv.Cli.Completion;
using ShardedKv.Cli.Export;
using ShardedKv.Cli.Hosting;
using ShardedKv.Cli.Import;
using ShardedKv.Cli.Inspection;
using ShardedKv.Cli.Keys;
using ShardedKv.Cli.Operations;
using ShardedKv.Cli.Options;
using ShardedKv.Cli.Persistence;
using ShardedKv.Cli.Recoveries;
using ShardedKv.Cli.Security;
using ShardedKv.Cli.Terminal;
using ShardedKv.Cli.Up;
using ShardedKv.Node;
using ShardedKv.Node.Settings;
using ShardedKv.Storage;

namespace ShardedKv.Cli;

/// <summary>The program <c>skv</c>: a verb each for running nodes and for talking to them.</summary>
internal static class CommandLine
{
    /// <summary>Verbs that end in order when a signal comes, or must not be left half-way by one.</summary>
    private static readonly HashSet<string> OwnSignals = ["skv up", "skv node", "skv repair", "skv lock"];

    public static RootCommand Root()
    {
        var root = new RootCommand("A sharded, Raft-replicated key/value store. See 'skv VERB --help' for a verb's options and exit codes.")
        {
            UpVerb.Create(),
            NodeVerb.Create(),
            GetVerb.Create(),
            ScanVerb.Create(),
            ScanVerb.Keys(),
            WatchVerb.Create(),
            PutVerb.Create(),
            PutManyVerb.Create(),
            ImportVerb.Create(),
            ExportVerb.Create(),
            CompareAndSetVerb.Create(),
            IncrementVerb.Create(),
            BatchVerb.Create(),
            TransactionVerb.Create(),
            DeleteVerb.Create(),
            ExpireVerb.Create(),
            LockVerb.Create(),
            LocksVerb.Create(),
            BreakLockVerb.Create(),
            DataVerbs.Data(),
            PersistenceIdsVerb.Create(),
            EntityVerbs.Create(),
            EventsVerb.Create(),
            EntityVerbs.Newest(),
            JobVerbs.Projections(),
            JobVerbs.Projection(),
            JobVerbs.Reminders(),
            JobVerbs.Reminder(),
            ReminderChangeVerbs.Retry(),
            ReminderChangeVerbs.Cancel(),
            DataVerbs.Collections(),
            CollectionVerbs.Create(),
            LoginVerbs.Login(),
            LoginVerbs.Logout(),
            LoginVerbs.WhoAmI(),
            UserVerbs.Create(),
            RoleVerbs.Create(),
            TokenVerbs.Create(),
            AuthVerbs.Create(),
            HealthVerb.Create(),
            ProbeVerb.Create(),
            StatusVerb.Create(),
            StatusVerb.Nodes(),
            StatusVerb.Groups(),
            StatusVerb.Shards(),
            StatusVerb.Balance(),
            TopVerb.Create(),
            KeyInfoVerb.Create(),
            SettingsVerb.Create(),
            QueryVerb.Create(),
            JoinVerb.Create(),
            LeaveVerb.Create(),
            MoveVerb.Create(),
            DrainVerb.Create(),
            OperationsVerb.Create(),
            CancelVerb.Create(),
            RaiseLevelVerb.Create(),
            BackupVerb.Create(),
            BackupsVerb.Create(),
            RestoreVerb.Create(),
            RecoverVerb.Create(),
            KeepVerb.Create(),
            CertVerb.Create(),
            BenchVerb.Create(),
            RepairVerb.Create(),
        };

        var place = root.Subcommands.IndexOf(root.Subcommands.Single(verb => verb.Name == "delete"));
        foreach (var verb in WriteVerb.Declared())
        {
            root.Subcommands.Insert(place++, verb);
        }

        // The parser's own also takes /h and /?, which are keys and values here.
        root.Options.Remove(root.Options.OfType<HelpOption>().Single());
        root.Options.Add(new HelpOption("--help", "-h", "-?"));
        root.Subcommands.Add(CompletionVerb.Create(root));
        root.Subcommands.Add(HelpVerb.Create(root));
        PathOptions.ExpandIn(root);
        return root;
    }

    public static Task<int> RunAsync(string[] args)
    {
        ConsoleEncoding.UseUtf8();
        BestEffortWriter.WrapStandardError();
        return CommandGuard.RunIfAsked(args) ?? RunVerbAsync(args);
    }

    private static async Task<int> RunVerbAsync(string[] args)
    {
        var parsed = OptionRules.Parse(Root(), args);
        var isHelp = parsed.Action is HelpAction;
        if (parsed.Action is ParseErrorAction || (!isHelp && OptionRules.Unknown(parsed) is not null))
        {
            await UsageErrors.WriteAsync(parsed).ConfigureAwait(false);
            return (int)ExitCode.Usage;
        }

        if (!isHelp && OptionRules.Doubtful(parsed) is { } word)
        {
            await ErrorOutput.WarnAsync(
                $"'{word}' is not an option of '{VerbPath.Of(parsed.CommandResult.Command)}', "
                + "so it is treated as an argument. Put -- before it if that is what you mean.").ConfigureAwait(false);
        }

        foreach (var warning in PathOptions.Warnings(parsed))
        {
            await ErrorOutput.WarnAsync($"{warning}.").ConfigureAwait(false);
        }

        if (isHelp)
        {
            VerbSummary.UseBelow(parsed.CommandResult.Command);
        }

        var hasOwnSignals = OwnSignals.Contains(VerbPath.Of(parsed.CommandResult.Command));
        using var interruption = hasOwnSignals ? null : new Interruption();
        var code = await InvokeAsync(parsed, interruption?.Token ?? CancellationToken.None).ConfigureAwait(false);
        return interruption?.Code ?? code;
    }

    private static async Task<int> InvokeAsync(ParseResult parsed, CancellationToken cancellation)
    {
        var options = new InvocationConfiguration { EnableDefaultExceptionHandler = false, ProcessTerminationTimeout = null };
        try
        {
            return await parsed.InvokeAsync(options, cancellation).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            return (int)ExitCode.Failed;
        }
        catch (Exception failure) when (Code(failure) is { } code)
        {
            await ErrorOutput.LineAsync(failure.Message).ConfigureAwait(false);
            return (int)code;
        }
    }

    /// <summary>Failures that name their remedy; anything else is a fault of the program and keeps its stack trace.</summary>
    private static ExitCode? Code(Exception failure) => failure switch
    {
        UsageException usage => usage.Code,
        OutputException => ExitCode.Output,
        PortInUseException => ExitCode.PortInUse,
        NodeSettingsException or SettingsException => ExitCode.Settings,
        DataDirectoryException { IsDiskFull: true } or LogException { Failure: LogFailure.DiskFull } => ExitCode.DiskFull,
        DataDirectoryException or LogException => ExitCode.DataDirectory,
        UpDirectoryException => ExitCode.DataDirectory,
        NodeFailedException failed => failed.Code,
        _ => null,
    };
}
