using System.Diagnostics;
using System.Globalization;
using static ShardedKv.EndToEnd.Benchmarks.Gaps.TestNetwork;

namespace ShardedKv.EndToEnd.Benchmarks.Gaps;

/// <summary>Delays the packets between chosen nodes of the <see cref="TestNetwork"/>, but not those of clients.
/// </summary>
/// <remarks>A node gets a second device, which only sends, and which holds each packet back for half a round trip.
/// Routes decide which other nodes it reaches through that device. The delay comes from netem if the kernel has it,
/// and otherwise from a wirefilter process between two tap devices.</remarks>
internal sealed class Delays : IDisposable
{
    private const string Device = "far0";

    private readonly HashSet<int> _equipped = [];
    private readonly List<Process> _filters = [];
    private readonly List<(int From, int To)> _routes = [];
    private int _roundTrip;

    public bool UsesNetem { get; } = HasNetem();

    /// <summary>Replaces all earlier delays.</summary>
    /// <param name="roundTrip">In milliseconds.</param>
    /// <param name="far">The one node that is distant from the others, or null if all are.</param>
    public async Task SetAsync(int roundTrip, IReadOnlyList<int> nodes, int? far = null)
    {
        await ClearAsync();
        _roundTrip = roundTrip;
        var delay = (roundTrip / 2.0).ToString(CultureInfo.InvariantCulture);
        foreach (var node in nodes)
        {
            Equip(node);
            if (UsesNetem)
            {
                var netem = $"netem delay {delay}ms limit 100000";
                Ip($"netns exec {Namespace(node)} tc qdisc replace dev {Device} root {netem}");
            }
            else
            {
                _filters.Add(StartFilter(node, delay));
            }
        }

        foreach (var from in nodes)
        {
            await WaitForCarrierAsync(from);
            foreach (var to in nodes.Where(to => to != from && (far is null || far == from || far == to)))
            {
                Ip($"-n {Namespace(from)} neigh replace {Address(to)} lladdr {HardwareAddress(to)} dev {Device}");
                Ip($"-n {Namespace(from)} route add {Route(from, to)}");
                _routes.Add((from, to));
            }
        }
    }

    public async Task ClearAsync()
    {
        _routes.ForEach(route => Run($"-n {Namespace(route.From)} route del {Route(route.From, route.To)}"));
        _routes.Clear();

        // The packets that are on their way still arrive.
        await Task.Delay(_roundTrip);
        Dispose();
    }

    public void Dispose()
    {
        foreach (var filter in _filters)
        {
            filter.Kill(entireProcessTree: true);
            filter.WaitForExit();
            filter.Dispose();
        }

        _filters.Clear();
    }

    private static bool HasNetem()
    {
        var qdisc = $"netns exec {Namespace(1)} tc qdisc";
        return Run($"{qdisc} add dev lo root netem") is null && Run($"{qdisc} del dev lo root") is null;
    }

    /// <summary>Its metric lets the routes of <see cref="Separate"/> win.</summary>
    private static string Route(int from, int to) => $"{Address(to)}/32 dev {Device} src {Address(from)} metric 10";

    private static string Port(int node) => $"{Bridge}d{node}";

    /// <summary>The pipeline ends with its input, which closes with this process, however that ends.</summary>
    private static Process StartFilter(int node, string delay)
    {
        var pipeline = $"ip netns exec {Namespace(node)} vde_plug tap://{Device} | wirefilter -d {delay} 2>/dev/null"
            + $" | vde_plug tap://{Port(node)} >/dev/null";
        return Process.Start(new ProcessStartInfo("setsid", ["sh", "-c", pipeline]) { RedirectStandardInput = true })!;
    }

    private static async Task WaitForCarrierAsync(int node)
    {
        var since = Stopwatch.StartNew();
        while (File.ReadAllText($"/sys/class/net/{Port(node)}/brport/state").Trim() != "3")
        {
            if (since.Elapsed > TimeSpan.FromMinutes(1))
            {
                throw new InvalidOperationException("The delay did not start. It needs netem, or Debian's vde2.");
            }

            await Task.Delay(20);
        }
    }

    private void Equip(int node)
    {
        if (!_equipped.Add(node))
        {
            return;
        }

        if (UsesNetem)
        {
            Ip($"link add {Port(node)} type veth peer name {Device} netns {Namespace(node)}");
        }
        else
        {
            Ip($"tuntap add {Port(node)} mode tap");
            Ip($"-n {Namespace(node)} tuntap add {Device} mode tap");
        }

        Ip($"link set {Port(node)} master {Bridge} up");
        Ip($"-n {Namespace(node)} link set {Device} txqueuelen 10000 up");
    }
}
