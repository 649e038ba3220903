using System.Collections.Concurrent;
using ShardedKv.EndToEnd.Benchmarks.Rollouts;

namespace ShardedKv.EndToEnd.Benchmarks.Kubernetes;

/// <summary>Stands in for the kubelets of all machines. It runs each scheduled pod as a process of the shop on a
/// loopback address of its own, reports its readiness, and stops it when the pod is deleted.</summary>
/// <remarks>A list of the pods' addresses stands in for the DNS name of the headless Service.</remarks>
internal sealed class Kubelets(ControlPlane plane, string folder, CustomersAtWork customers) : IDisposable
{
    private readonly int _port = FreePorts.Blocks(1).Http;
    private readonly Dictionary<string, Running> _pods = [];

    public ConcurrentQueue<string> Faults { get; } = [];

    /// <summary>The hosts that get customers.</summary>
    public IReadOnlyList<ShopHost> Serving { get; private set; } = [];

    /// <summary>The most pods that one look has found newly deleted.</summary>
    public int StoppedTogetherMax { get; private set; }

    /// <summary>Does what has become due. One caller.</summary>
    /// <returns>The pods as they were listed.</returns>
    public async Task<List<Pod>> LookAsync()
    {
        var pods = await Pod.ListAsync(plane);
        var starting =
            pods.FindAll(pod => pod is { Machine: not null, IsDeleted: false } && !_pods.ContainsKey(pod.Name));
        var addresses = starting.Select((_, place) => $"127.3.0.{_pods.Count + place + 1}").ToList();
        var service = string.Join(',', Staying().Select(pod => pod.Host.Address.Host).Concat(addresses));
        foreach (var (pod, address) in starting.Zip(addresses))
        {
            _pods[pod.Name] = Start(pod, address, service);
        }

        var stopping = pods.FindAll(pod => pod.IsDeleted && _pods.GetValueOrDefault(pod.Name) is { End: null });
        StoppedTogetherMax = Math.Max(StoppedTogetherMax, stopping.Count);
        stopping.ForEach(pod => _pods[pod.Name].End = StopAsync(pod, _pods[pod.Name].Host));
        Serving = [.. Staying().Where(pod => pod.Start.IsCompleted).Select(pod => pod.Host)];
        customers.SendTo(Serving);

        // This passes a failure on.
        await Task.WhenAll(_pods.Values.SelectMany(pod => new[] { pod.Start, pod.End }).OfType<Task>()
            .Where(task => task.IsCompleted));
        return pods;
    }

    public void Dispose() => _pods.Values.ToList().ForEach(pod => pod.Host.Dispose());

    private IEnumerable<Running> Staying() => _pods.Values.Where(pod => pod.End is null);

    private Running Start(Pod pod, string address, string service)
    {
        var settings = pod.Environment(address);
        settings.Remove("Urls");
        settings.Remove("Store__DataDirectory");
        (settings["Remote__Port"], settings["Store__Bootstrap__Service"]) = ($"{_port + 1}", service);
        var host = new ShopHost(pod.Name, new Uri($"http://{address}:{_port}"), folder, settings);
        return new Running(host, ReportAsync());

        async Task ReportAsync()
        {
            await host.ReadyAsync();
            await plane.PatchAsync(
                $"{Pod.All}/{pod.Name}/status",
                """{ "status": { "phase": "Running", "conditions": [{ "type": "Ready", "status": "True" }] } }""");
        }
    }

    private async Task StopAsync(Pod pod, ShopHost host)
    {
        if (await host.StopAsync(pod.Grace) is { } fault)
        {
            Faults.Enqueue(fault);
        }

        await plane.SendAsync(HttpMethod.Delete, $"{Pod.All}/{pod.Name}?gracePeriodSeconds=0");
    }

    private sealed record Running(ShopHost Host, Task Start)
    {
        public Task? End { get; set; }
    }
}
