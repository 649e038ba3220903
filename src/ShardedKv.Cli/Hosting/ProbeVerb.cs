using System.CommandLine;
using System.Net.Sockets;
using System.Text;
using ShardedKv.Cli.Options;
using ShardedKv.Cli.Terminal;

namespace ShardedKv.Cli.Hosting;

/// <summary><c>skv probe</c>: the health check of a container, which needs no address, certificate or login.</summary>
internal static class ProbeVerb
{
    /// <summary>Names the socket for both the node and the probe.</summary>
    public const string Variable = "SKV_PROBE_SOCKET";

    /// <summary>The limit of macOS, which is a little lower than that of Linux.</summary>
    private const int PathBytesMax = 103;

    public static Command Create()
    {
        var ready = new Option<bool>("--ready") { Description = "Check readiness instead of liveness." };
        var socket = SocketOption("The Unix socket that the node was started with.");
        var timeout = SharedOptions.Timeout("How long to wait for the node's answer.", "4s");
        var command = new Command(
            "probe",
            "Check that a node on this machine is live or ready. It gives the result of /healthz/live or "
            + "/healthz/ready, but asks through a Unix socket, so it works whatever the node's port and TLS settings "
            + "are. Exit code 1 if the check fails or the node does not answer.")
        {
            ready, socket, timeout,
        };
        command.SetAction((arguments, cancellation) => RunAsync(
            SocketIn(arguments, socket) ?? throw new UsageException(
                $"Give both the node and this command a socket's path, in {Variable} or with --probe-socket."),
            arguments.GetValue(ready),
            DurationOption.Read("--timeout", arguments.GetValue(timeout)!),
            cancellation));
        return command;
    }

    public static Option<string?> SocketOption(string description) => new("--probe-socket")
    {
        Description = $"{description} Can also be set in {Variable}.",
        HelpName = "path",
    };

    /// <returns>Null if no socket is named.</returns>
    /// <exception cref="UsageException">The path is too long for a socket.</exception>
    public static string? SocketIn(ParseResult arguments, Option<string?> option) =>
        (arguments.GetValue(option) ?? PathOptions.FromEnvironment(Variable)) is not { Length: > 0 } path ? null
        : Encoding.UTF8.GetByteCount(path) <= PathBytesMax ? path
        : throw new UsageException($"The path of a socket can have at most {PathBytesMax} bytes, unlike '{path}'.");

    private static async Task<int> RunAsync(
        string socket, bool asksReadiness, TimeSpan patience, CancellationToken cancellation)
    {
        var word = asksReadiness ? "ready" : "live";
        var fault = await FaultAsync(socket, asksReadiness, patience, cancellation).ConfigureAwait(false);
        await Output.LineAsync(fault is null ? word : MessageText.Line($"not {word}: {fault}")).ConfigureAwait(false);
        return (int)(fault is null ? ExitCode.Ok : ExitCode.Failed);
    }

    private static async Task<string?> FaultAsync(
        string socket, bool asksReadiness, TimeSpan patience, CancellationToken cancellation)
    {
        using var time = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        time.CancelAfter(patience);
        try
        {
            return await ProbeSocket.AskAsync(socket, asksReadiness, time.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return $"the node did not answer within {patience.TotalSeconds} s";
        }
        catch (Exception failure) when (failure is SocketException or IOException)
        {
            var reason = Path.Exists(socket) ? failure.Message : "there is no such socket";
            return $"no node answers on {socket}: {reason}";
        }
    }
}
