using System.Diagnostics;
using System.Globalization;

namespace ShardedKv.EndToEnd.Benchmarks.Gaps;

/// <summary>A network namespace for each node, behind one bridge of this machine: a node can be cut off without harm to anything else. Linux, as root; gone when disposed.</summary>
internal sealed class TestNetwork : IDisposable
{
    /// <summary>Each node has an address of its own in one subnet.</summary>
    public const int NodesMax = 250;

    private readonly FileStream _claim;

    /// <exception cref="InvalidOperationException">Another measurement has the network, or it cannot be made.</exception>
    public TestNetwork(int nodes)
    {
        _claim = Claim();
        Clear();
        Ip($"link add {Bridge} address {HardwareAddress(254)} type bridge");
        Ip($"addr add {HostAddress}/24 dev {Bridge}");
        Ip($"link set {Bridge} up");
        for (var node = 1; node <= nodes; node++)
        {
            Add(node);
        }
    }

    /// <summary>Starts the names of all devices and namespaces of this process's network.</summary>
    public static string Bridge { get; private set; } = "skv-gaps";

    /// <summary>Where the nodes reach programs outside their namespaces.</summary>
    public static string HostAddress => Address(254);

    private static string Subnet { get; set; } = "10.231.77";

    /// <summary>Gives this process's network names and addresses of its own, so that it can run beside other
    /// measurements. Call it before the network is made.</summary>
    public static void Use(string bridge, string subnet) => (Bridge, Subnet) = (bridge, subnet);

    public static void Add(int node)
    {
        Ip($"netns add {Namespace(node)}");
        Ip($"link add {Cable(node)} type veth peer name eth0 netns {Namespace(node)}");
        Ip($"link set {Cable(node)} master {Bridge} up");
        Ip($"-n {Namespace(node)} addr add {Address(node)}/24 dev eth0");
        Ip($"-n {Namespace(node)} link set eth0 address {HardwareAddress(node)} up");
        Ip($"-n {Namespace(node)} link set lo up");
    }

    public static string HardwareAddress(int node) => $"02:00:00:00:00:{node:x2}";

    public static long BytesReceivedBy(int node) => long.Parse(
        File.ReadAllText($"/sys/class/net/{Cable(node)}/statistics/tx_bytes"), CultureInfo.InvariantCulture);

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

    /// <summary>Silently drops the packets from one node to another, until <see cref="DropNothing"/> is called for
    /// the receiver.</summary>
    public static void DropFrom(int sender, int receiver) =>
        Ip($"netns exec {Namespace(receiver)} iptables -A INPUT -s {Address(sender)} -j DROP");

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
    private static void Clear()
    {
        // The devices go first, because the kernel removes those of a deleted namespace only some time later.
        Names("/sys/class/net").ForEach(device => Run($"link del {device}"));
        Names("/run/netns").ForEach(name => Run($"netns del {name}"));

        static List<string> Names(string folder) => Directory.Exists(folder)
            ? [.. Directory.GetFileSystemEntries(folder, $"{Bridge}*").Select(path => Path.GetFileName(path))]
            : [];
    }

    public static void Ip(string arguments)
    {
        if (Run(arguments) is { } error)
        {
            throw new InvalidOperationException($"ip {arguments}: {error.Trim()}. This takes Linux with iproute2, and root.");
        }
    }

    /// <returns>What ip said about its failure, or null if it succeeded.</returns>
    public static string? Run(string arguments)
    {
        using var process = Process.Start(new ProcessStartInfo("ip", arguments) { RedirectStandardError = true })!;
        var error = process.StandardError.ReadToEnd();
        process.WaitForExit();
        return process.ExitCode == 0 ? null : error;
    }
}
