using static ShardedKv.EndToEnd.Benchmarks.Gaps.TestNetwork;

namespace ShardedKv.EndToEnd.Benchmarks.Gaps;

/// <summary>Delays the packets between chosen nodes of the <see cref="TestNetwork"/>, but not those of clients.
/// </summary>
/// <remarks>A node gets a second device, which only sends, and whose <see cref="DelayLine"/> holds each packet back for
/// half a round trip. Routes decide which other nodes it reaches through that device.</remarks>
internal sealed class Delays : IDisposable
{
    private const string Device = "far0";

    private readonly Dictionary<int, DelayLine> _lines = [];
    private readonly List<(int From, int To)> _routes = [];
    private int _roundTrip;

    /// <summary>Replaces all earlier delays.</summary>
    /// <param name="roundTrip">In milliseconds.</param>
    /// <param name="far">The one node that is distant from the others, or null if all are.</param>
    public async Task SetAsync(int roundTrip, IReadOnlyList<int> nodes, int? far = null)
    {
        await ClearAsync();
        _roundTrip = roundTrip;
        foreach (var from in nodes)
        {
            LineOf(from).Delay = TimeSpan.FromMilliseconds(roundTrip / 2.0);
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
    }

    public void Dispose()
    {
        foreach (var node in _lines.Keys)
        {
            Run($"-n {Namespace(node)} link del {Device}");
        }

        _lines.Clear();
    }

    /// <summary>Its metric lets the routes of <see cref="Separate"/> win.</summary>
    private static string Route(int from, int to) => $"{Address(to)}/32 dev {Device} src {Address(from)} metric 10";

    private static string Port(int node) => $"{Bridge}d{node}";

    private static async Task WaitForCarrierAsync(int node)
    {
        using var late = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        while (File.ReadAllText($"/sys/class/net/{Port(node)}/brport/state").Trim() != "3")
        {
            await Task.Delay(20, late.Token);
        }
    }

    private DelayLine LineOf(int node)
    {
        if (!_lines.TryGetValue(node, out var line))
        {
            var entrance = $"{Bridge}e{node}";
            _lines[node] = line = new DelayLine(entrance, Port(node));
            Ip($"link set {Port(node)} master {Bridge} up");
            Ip($"link set {entrance} netns {Namespace(node)} name {Device}");
            Ip($"-n {Namespace(node)} link set {Device} txqueuelen 10000 up");
        }

        return line;
    }
}
