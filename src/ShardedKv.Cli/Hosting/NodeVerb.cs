using System.CommandLine;
using System.Net.Sockets;
using ShardedKv.Actors.Links;
using ShardedKv.Actors.Settings;
using ShardedKv.Cli.Options;
using ShardedKv.Cli.Terminal;
using ShardedKv.Node.Certificates;
using ShardedKv.Node.Hosting;
using ShardedKv.Node.Settings;

namespace ShardedKv.Cli.Hosting;

/// <summary><c>skv node</c>: one node in this process, until a signal ends it.</summary>
internal static class NodeVerb
{
    /// <summary>Passed by <c>skv up</c>: the node ends when its standard input does, so also when the parent was killed.</summary>
    public const string SupervisedOption = "--supervised";

    public static Command Create()
    {
        var config = new Option<string>("--config", "-c")
        {
            Description = "The node's HOCON file; see hocon/node.conf.",
            Required = true,
            HelpName = "path",
        };
        var set = SharedOptions.Set();
        var check = new Option<bool>("--check")
        {
            Description = "Check the settings without starting the node. Exit code 8 if a setting is invalid.",
        };
        var supervised = new Option<bool>(SupervisedOption)
        {
            Description = "Stop when standard input is closed.",
            Hidden = true,
        };
        var socket = ProbeVerb.SocketOption("Answer 'skv probe' on this Unix socket.");
        var command = new Command(
            "node",
            "Run one node from a HOCON file until Ctrl-C or SIGTERM. Unless the node runs in a terminal, SIGHUP "
            + "reloads its certificates and reopens its audit file. "
            + "A node is in a terminal if that is its standard input, output or error, as in a container with "
            + "--tty, and it was not started with nohup or setsid. A node that is told to stop kills itself 15 s "
            + "after sharded-kv.node.hand-over-max.")
        {
            config, set, check, socket, supervised,
        };
        command.SetAction((arguments, _) => arguments.GetValue(check)
            ? CheckAsync(arguments.GetValue(config)!, arguments.GetValue(set)!)
            : RunAsync(
                arguments.GetValue(config)!,
                arguments.GetValue(set)!,
                ProbeVerb.SocketIn(arguments, socket),
                arguments.GetValue(supervised)));
        return command;
    }

    /// <summary>Checks the file by the readers that a start uses, in the same order.</summary>
    private static async Task<int> CheckAsync(string file, string[] overrides)
    {
        var settings = await ReadAsync(file, overrides).ConfigureAwait(false);
        var own = ShardedKvSettings.From(settings.Akka);
        Storage.Directories.DirectoryDisk.RequireUsablePath(settings.DataDirectory);
        var announced = own.HttpAddress;
        var kind = own.RefusesWrites ? " (read-only, refuses writes)" : own.IsReadOnly ? " (read-only)" : "";
        string?[] warnings =
        [
            .. PathSettings.Warnings(settings.Akka),
            RemotingTls.Check(settings.Akka),
            .. HttpsCheck.BeforeStart(settings.Http.Tls, announced),
        ];
        foreach (var warning in warnings.OfType<string>())
        {
            await ErrorOutput.WarnAsync(warning).ConfigureAwait(false);
        }

        await Output.LineAsync(
            $"The settings are right: node {settings.Name}{kind}, HTTP on {settings.Http.EndPoint}, "
            + $"remoting on {settings.RemotingHost}:{settings.RemotingPort}, data in {settings.DataDirectory}.")
            .ConfigureAwait(false);
        return (int)ExitCode.Ok;
    }

    private static async Task<int> RunAsync(string file, string[] overrides, string? socket, bool supervised)
    {
        using var stop = StopSignals.Listen(interrupt: !supervised);
        Console.SetOut(new BestEffortWriter(Console.Out));
        if (supervised)
        {
            stop.ListenToInput(Console.OpenStandardInput());
        }

        var settings = await ReadAsync(file, overrides).ConfigureAwait(false);
        await PoolThreads.StartAsync().ConfigureAwait(false);
        var host = await NodeHost.StartAsync(settings).ConfigureAwait(false);
        using var probes = await AnswerProbesAsync(socket, host).ConfigureAwait(false);
        _ = stop.ReloadAsync(host.Reload);
        await Console.Out.WriteLineAsync(MessageText.Report(
            $"node {settings.Name} listens on {host.HttpAddress} and {settings.RemotingHost}:{settings.RemotingPort}, data in {settings.DataDirectory}"))
            .ConfigureAwait(false);

        using var running = new CancellationTokenSource();
        _ = IdleMemory.RunAsync(running.Token);
        var first = await Task.WhenAny(stop.Stopped, host.Ended).ConfigureAwait(false);
        await running.CancelAsync().ConfigureAwait(false);
        using var watchdog = new StopWatchdog(host.StopTimeMax);
        await host.StopAsync().ConfigureAwait(false);
        if (first == stop.Stopped)
        {
            var cause = await stop.Stopped.ConfigureAwait(false);
            await Console.Out.WriteLineAsync(MessageText.Report($"node {settings.Name} has stopped because {cause}"))
                .ConfigureAwait(false);
            return (int)ExitCode.Ok;
        }

        await ErrorOutput.LineAsync(await host.Ended.ConfigureAwait(false)).ConfigureAwait(false);
        return (int)ExitCode.Failed;
    }

    /// <summary>The image names a socket for every node, so one that cannot be used must not stop the node.</summary>
    private static async Task<ProbeSocket?> AnswerProbesAsync(string? socket, NodeHost host)
    {
        try
        {
            return socket is null
                ? null
                : ProbeSocket.Listen(socket, () => host.RestartReason, host.UnreadyReasonAsync);
        }
        catch (Exception failure) when (failure is SocketException or IOException or UnauthorizedAccessException)
        {
            await ErrorOutput.WarnAsync(
                $"'skv probe' cannot reach this node, because it cannot listen on {socket}: {failure.Message}. "
                + $"Name another path in {ProbeVerb.Variable} or with --probe-socket.").ConfigureAwait(false);
            return null;
        }
    }

    /// <summary>What the node runs with all the same, but its owner should know, goes to standard error.</summary>
    private static async Task<NodeSettings> ReadAsync(string file, string[] overrides)
    {
        var settings = NodeSettingsReader.Read(NodeFile.Read(file, overrides));
        foreach (var warning in settings.Warnings)
        {
            await ErrorOutput.WarnAsync(warning).ConfigureAwait(false);
        }

        return settings;
    }
}
