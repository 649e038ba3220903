using System.Collections.Concurrent;
using System.Diagnostics;

namespace ShardedKv.EndToEnd.Benchmarks.Rollouts;

/// <summary>Starts and stops the shop's hosts, with the settings of the sample's kubernetes.yaml. All hosts use the
/// same ports, each on a loopback address of its own. A list of those addresses stands in for the Service's DNS name.
/// </summary>
internal sealed class ShopDeployment(string folder) : IDisposable
{
    public const int Size = 3;

    private readonly int _firstPort = FreePorts.Blocks(1).Http;
    private readonly List<ShopHost> _all = [];
    private readonly List<ShopHost> _serving = [];

    /// <summary>The hosts that are ready and have not been told to stop, the oldest first.</summary>
    public IReadOnlyList<ShopHost> Serving => _serving;

    /// <summary>The load balancer's targets, which change in place.</summary>
    public Uri[] Targets { get; } = new Uri[2 * Size];

    /// <summary>For each host that has stopped, the time from SIGTERM to its end.</summary>
    public ConcurrentQueue<TimeSpan> Stops { get; } = [];

    public ConcurrentQueue<string> Faults { get; } = [];

    /// <summary>Starts hosts at once, and waits until they are ready.</summary>
    public async Task AddAsync(int count, bool isTemporary)
    {
        var numbers = Enumerable.Range(_all.Count + 1, count).ToList();
        var service = string.Join(',', _serving.Select(host => host.Address.Host).Concat(numbers.Select(AddressOf)));
        var hosts = numbers.ConvertAll(number => Start(number, service, isTemporary));
        await Task.WhenAll(hosts.Select(host => host.ReadyAsync()));
        _serving.AddRange(hosts);
        Balance();
    }

    /// <summary>Replaces every host.</summary>
    /// <param name="overlaps">The next host starts while the last one is still stopping.</param>
    /// <param name="isTemporary">Whether the new hosts are.</param>
    public async Task RollAsync(bool overlaps, bool isTemporary)
    {
        var stopping = new List<Task>();
        for (var step = 0; step < Size; step++)
        {
            await AddAsync(1, isTemporary);
            stopping.Add(StopOldestAsync());
            if (!overlaps)
            {
                await stopping[^1];
            }
        }

        await Task.WhenAll(stopping);
    }

    public async Task StopOldestAsync()
    {
        var host = _serving[0];
        _serving.RemoveAt(0);
        Balance();
        var since = Stopwatch.StartNew();
        if (await host.StopAsync() is { } fault)
        {
            Faults.Enqueue(fault);
        }

        Stops.Enqueue(since.Elapsed);
    }

    public void Dispose() => _all.ForEach(host => host.Dispose());

    private static string AddressOf(int number) => $"127.1.{number / 250}.{(number % 250) + 1}";

    private ShopHost Start(int number, string service, bool isTemporary)
    {
        var settings = new Dictionary<string, string>
        {
            ["Remote__HostName"] = AddressOf(number),
            ["Remote__Port"] = $"{_firstPort + 1}",
            ["Store__Bootstrap__Service"] = service,
        };
        if (isTemporary)
        {
            settings["Store__Temporary"] = "true";
        }

        var address = new Uri($"http://{AddressOf(number)}:{_firstPort}");
        _all.Add(new ShopHost($"shop-{number:000}", address, folder, settings));
        return _all[^1];
    }

    private void Balance()
    {
        for (var target = 0; target < Targets.Length; target++)
        {
            Targets[target] = _serving[target % _serving.Count].Address;
        }
    }
}
