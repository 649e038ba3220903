using System.CommandLine;
using System.Net;
using ShardedKv.Cli.Options;
using ShardedKv.Cli.Terminal;
using ShardedKv.Engine.Meta;

namespace ShardedKv.Cli.Up;

/// <summary><c>skv up</c>: a cluster of node processes on this machine.</summary>
internal static class UpVerb
{
    private const int HttpPortDefault = 8080;

    /// <summary>Remoting listens this much above HTTP unless told otherwise.</summary>
    private const int RemotePortDistance = 1000;

    public static Command Create()
    {
        var data = new Option<string>("--data", "-d")
        {
            Description = "The cluster's data directory. "
                + "It is created if it does not exist, and reused at the next start.",
            DefaultValueFactory = _ => "./skv-data",
            HelpName = "path",
        };
        var nodes = WholeNumber.Option<int>(
            "--nodes", "Number of node processes, 1 to 9 (3 for a new cluster).", 1, 9);
        var readOnly = WholeNumber.Option<int>(
            "--read-only-nodes",
            $"Number of read-only nodes to run after the others, 0 to {ReadOnlyReplicas.NodesMax}. They keep a copy of "
            + "all data and never vote. Later starts keep the number, or can change it; drain a node before you "
            + "leave it out.",
            0, ReadOnlyReplicas.NodesMax);
        var shards = WholeNumber.Option<int>(
            "--shards", "Number of shards, 1 to 4096 (64 for a new cluster).", 1, 4096);
        var groups = new Option<string?>("--groups")
        {
            Description = "Number of replica groups, or auto for one group per node.",
            HelpName = "n",
        };
        var http = WholeNumber.Option<int>(
            "--http-port",
            $"HTTP port of the first node; the other nodes use the next ports ({HttpPortDefault} by default).",
            1, IPEndPoint.MaxPort, help: "port");
        var remote = WholeNumber.Option<int>(
            "--remote-port",
            $"Port of the first node for traffic between nodes (its HTTP port plus {RemotePortDistance} by default). "
            + "Each node also uses its port plus 1000, for its links to the others.",
            1, IPEndPoint.MaxPort, help: "port");
        var bind = new Option<string>("--bind")
        {
            Description = "IP address for HTTP to listen on. "
                + "Without --secure, anyone who reaches it can change all data.",
            DefaultValueFactory = _ => "127.0.0.1",
            HelpName = "address",
        };
        var secure = new Option<bool>("--secure")
        {
            Description = "Use TLS for clients and between the nodes, and require a login. It creates the certificates "
                + "and the user admin. The cluster stays secured at later starts.",
        };
        var set = SharedOptions.Set();
        var command = new Command(
            "up", "Run a cluster on this machine, with one process per node, until Ctrl-C or SIGTERM.")
        {
            data, nodes, readOnly, shards, groups, http, remote, bind, secure, set,
        };
        command.SetAction((arguments, _) =>
        {
            var httpPort = arguments.GetValue(http) ?? HttpPortDefault;
            return LocalCluster.RunAsync(
                new UpSettings(
                    arguments.GetValue(data)!,
                    arguments.GetValue(nodes),
                    arguments.GetValue(shards),
                    Groups(arguments.GetValue(groups)),
                    IPAddress.TryParse(arguments.GetValue(bind), out var address)
                        ? address
                        : throw new UsageException(
                            $"--bind '{arguments.GetValue(bind)}' is not an IP address; "
                            + "0.0.0.0 listens on all interfaces."),
                    httpPort,
                    arguments.GetValue(remote) ?? httpPort + RemotePortDistance,
                    arguments.GetValue(set)!,
                    arguments.GetValue(secure),
                    arguments.GetValue(readOnly)),
                TextWriter.Synchronized(new BestEffortWriter(Console.Out)));
        });
        return command;
    }

    private static string? Groups(string? text) => text is null or "auto" || (int.TryParse(text, out var number) && number is >= 1 and <= 4096)
        ? text
        : throw new UsageException($"--groups takes auto or 1 to 4096, not {text}.");
}
