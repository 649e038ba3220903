using System.Diagnostics;

namespace ShardedKv.EndToEnd.Benchmarks.Gaps;

/// <summary>A network namespace for each node, behind one bridge of this machine: a node can be cut off without harm to anything else. Linux, as root; gone when disposed.</summary>
internal sealed class TestNetwork : IDisposable
{
    private const string Bridge = "skv-gaps";
    private const string Subnet = "10.231.77";

    /// <summary>Where the nodes reach programs outside their namespaces.</summary>
    public const string HostAddress = $"{Subnet}.254";

    private readonly int _nodes;
    private readonly FileStream _claim;

    /// <exception cref="InvalidOperationException">Another measurement has the network, or it cannot be made.</exception>
    public TestNetwork(int nodes)
    {
        _nodes = nodes;
        _claim = Claim();
        Clear();
        Ip($"link add {Bridge} type bridge");
        Ip($"addr add {HostAddress}/24 dev {Bridge}");
        Ip($"link set {Bridge} up");
        for (var node = 1; node <= nodes; node++)
        {
            Ip($"netns add {Namespace(node)}");
            Ip($"link add {Cable(node)} type veth peer name eth0 netns {Namespace(node)}");
            Ip($"link set {Cable(node)} master {Bridge} up");
            Ip($"-n {Namespace(node)} addr add {Address(node)}/24 dev eth0");
            Ip($"-n {Namespace(node)} link set eth0 up");
            Ip($"-n {Namespace(node)} link set lo up");
        }
    }

    public static string Namespace(int node) => $"{Bridge}-{node}";

    public static string Address(int node) => $"{Subnet}.{node}";

    public static void Cut(int node) => Ip($"link set {Cable(node)} down");

    public static void Heal(int node) => Ip($"link set {Cable(node)} up");

    /// <summary>Two nodes lose each other, while clients still reach both.</summary>
    public static void Separate(int one, int other) => Route("add", one, other);

    public static void Reconnect(int one, int other) => Route("del", one, other);

    /// <summary>Silently drops a node's packets from or to all other nodes. Clients still reach it.</summary>
    public static void Drop(int node, bool incoming, bool outgoing)
    {
        var (iptables, nodes) = ($"netns exec {Namespace(node)} iptables", $"{Subnet}.0/25");
        if (incoming)
        {
            Ip($"{iptables} -A INPUT -i eth0 -s {nodes} -j DROP");
        }

        if (outgoing)
        {
            Ip($"{iptables} -A OUTPUT -o eth0 -d {nodes} -j DROP");
        }
    }

    public static void DropNothing(int node) => Ip($"netns exec {Namespace(node)} iptables -F");

    public void Dispose()
    {
        Clear();
        _claim.Dispose();
    }

    /// <summary>The names and addresses are there once: the clients of a second measurement would ask the nodes of the first.</summary>
    private static FileStream Claim()
    {
        var path = Path.Combine(Path.GetTempPath(), $"{Bridge}.lock");
        try
        {
            return new FileStream(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None, 1, FileOptions.DeleteOnClose);
        }
        catch (IOException taken)
        {
            throw new InvalidOperationException($"Another measurement with network namespaces runs on this machine ({path}). Wait for its end.", taken);
        }
    }

    private static void Route(string change, int one, int other)
    {
        Ip($"-n {Namespace(one)} route {change} blackhole {Address(other)}/32");
        Ip($"-n {Namespace(other)} route {change} blackhole {Address(one)}/32");
    }

    private static string Cable(int node) => $"{Bridge}{node}";

    /// <summary>Also what a run before left that was killed.</summary>
    private void Clear()
    {
        for (var node = 1; node <= _nodes; node++)
        {
            Run($"netns del {Namespace(node)}");
            Run($"link del {Cable(node)}");
        }

        Run($"link del {Bridge}");
    }

    private static void Ip(string arguments)
    {
        if (Run(arguments) is { } error)
        {
            throw new InvalidOperationException($"ip {arguments}: {error.Trim()}. This takes Linux with iproute2, and root.");
        }
    }

    private static string? Run(string arguments)
    {
        using var process = Process.Start(new ProcessStartInfo("ip", arguments) { RedirectStandardError = true })!;
        var error = process.StandardError.ReadToEnd();
        process.WaitForExit();
        return process.ExitCode == 0 ? null : error;
    }
}
