using System.Net;
using System.Text;
using ShardedKv.Actors.AkkaAdapter;
using ShardedKv.Cli.Certificates;
using ShardedKv.Cli.Terminal;
using ShardedKv.Node.Hosting;
using ShardedKv.Storage.Files;

namespace ShardedKv.Cli.Up;

/// <summary>One node of a local cluster: its name, addresses, and the file that it is started with.</summary>
internal sealed record NodePlan(string Name, string Directory, IPEndPoint Http, IPEndPoint Remoting, string Text)
{
    public string File => Path.Combine(Directory, "node.conf");

    public string Log => Path.Combine(Directory, "log");

    public string Data => Path.Combine(Directory, "data");

    public bool IsSecure { get; private init; }

    /// <summary>How this machine's own clients reach the node.</summary>
    public Uri HttpAddress => new($"{(IsSecure ? "https" : "http")}://{Reachable(Http)}");

    public static IReadOnlyList<NodePlan> For(UpSettings settings, UpDirectory directory)
    {
        var voters = directory.Shape.Nodes;
        var count = voters + directory.Shape.ReadOnlyNodes;
        if (Math.Abs(settings.RemotePort - settings.HttpPort) < count)
        {
            throw new UsageException(
                $"With {count} nodes, the HTTP ports from {settings.HttpPort} and the remoting ports from "
                + $"{settings.RemotePort} overlap. Set --remote-port.");
        }

        if (Math.Max(settings.HttpPort, settings.RemotePort) + count - 1 > IPEndPoint.MaxPort)
        {
            throw new UsageException(
                $"The ports for {count} nodes would exceed {IPEndPoint.MaxPort}. "
                + "Set a lower --http-port or --remote-port.");
        }

        var names = Enumerable.Range(1, count).Select(number => $"n{number}").ToArray();
        var bootstrap = string.Join(
            ", ", names.Take(voters).Select((name, at) => $"\"{name}@127.0.0.1:{settings.RemotePort + at}\""));
        return [.. names.Select((name, at) =>
        {
            var http = new IPEndPoint(settings.Bind, settings.HttpPort + at);
            var remoting = new IPEndPoint(IPAddress.Loopback, settings.RemotePort + at);
            var folder = directory.NodeDirectory(name);
            var text = Write(name, folder, http, remoting, bootstrap, directory.Shape)
                + (at < voters ? "" : $"sharded-kv.node.read-only = on{Environment.NewLine}");
            var plan = new NodePlan(name, folder, http, remoting, text);
            return directory.Secure is { } secure ? plan.SecuredWith(secure.Certificates) : plan;
        })];
    }

    /// <exception cref="Node.PortInUseException">A port is taken.</exception>
    public void CheckPorts()
    {
        PortProbe.Check("HTTP", Http);
        PortProbe.Check("remoting", Remoting);
    }

    public void WriteFile()
    {
        try
        {
            System.IO.Directory.CreateDirectory(Directory);
            Patiently.Run(() => System.IO.File.WriteAllText(File, Text));
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new UpDirectoryException($"The settings of {Name} cannot be written: {failure.Message}");
        }
    }

    private NodePlan SecuredWith(CertificateDirectory certificates)
    {
        var files = $"""
            certificate = {Quoted(certificates.Node(Name).Certificate)}
                key = {Quoted(certificates.Node(Name).Key)}
                authority = {Quoted(certificates.Authority.Certificate)}
            """;
        var settings = $$"""
            sharded-kv {
              security.require-login = on
              node.http-address = "https://{{Reachable(Http)}}"
              http.tls {
                {{files}}
                client-certificates = optional
              }
              links.tls {
                {{files}}
              }
            }

            """;
        return this with { IsSecure = true, Text = Text + settings };
    }

    private static IPEndPoint Reachable(IPEndPoint bound) => bound.Address.Equals(IPAddress.Any) || bound.Address.Equals(IPAddress.IPv6Any)
        ? new IPEndPoint(IPAddress.Loopback, bound.Port)
        : bound;

    private static string Write(
        string name, string folder, IPEndPoint http, IPEndPoint remoting, string bootstrap, ClusterShape shape) => new StringBuilder()
        .AppendLine("# Written by skv up at each start; a change here is overwritten. Use --set.")
        .AppendLine("sharded-kv {")
        .AppendLine($"  node {{ name = {name}, data-directory = {Quoted(Path.Combine(folder, "data"))}, http-address = \"{Reachable(http)}\" }}")
        .AppendLine($"  http {{ host = \"{http.Address}\", port = {http.Port} }}")
        .AppendLine($"  bootstrap.nodes = [{bootstrap}]")
        .AppendLine($"  shards = {shape.Shards}")
        .AppendLine($"  groups = {shape.Groups}")
        .AppendLine("}")
        .AppendLine(ClassicTransport.SettingsFor(remoting))
        .ToString();

    private static string Quoted(string text) =>
        "\"" + text.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal) + "\"";
}
