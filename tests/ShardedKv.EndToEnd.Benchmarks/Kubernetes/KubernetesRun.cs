using System.Text.Json.Nodes;
using ShardedKv.EndToEnd.Benchmarks.Rollouts;

namespace ShardedKv.EndToEnd.Benchmarks.Kubernetes;

/// <summary>Has Kubernetes' controllers and scheduler take the shop's manifest through rollouts and the drain of a
/// machine, while customers order.</summary>
internal sealed class KubernetesRun : IDisposable
{
    public const string Usage = """
        kubernetes [DIRECTORY]
        Applies the shop's kubernetes.yaml, rolls out three and six pods, and drains a machine. It needs etcd and the
        programs of conda-forge's kubernetes-server. The exit code is 1 if an order is lost, a pod stays pending or
        keeps its data, or several stop at once. The directory keeps the logs.
        """;

    private const string Deployment = "apis/apps/v1/namespaces/default/deployments/shop";

    private static readonly string[] Workers = ["a.example.internal", "b.example.internal", "c.example.internal"];

    private readonly ControlPlane _plane;
    private readonly CustomersAtWork _customers;
    private readonly Kubelets _kubelets;
    private int _size = 3;

    public KubernetesRun(string folder, TextWriter output)
    {
        (_plane, _customers) = (new ControlPlane(folder), new CustomersAtWork(output));
        _kubelets = new Kubelets(_plane, folder, _customers);
    }

    public Task<int> RunAsync() => _customers.RunAsync(OpenAsync, ChangeAsync);

    public void Dispose()
    {
        _kubelets.Dispose();
        _plane.Dispose();
    }

    private async Task OpenAsync()
    {
        await _plane.StartAsync();

        // As kubeadm makes a cluster, the machine of the control plane takes no pods.
        await AddMachineAsync(
            "control", """{ "key": "node-role.kubernetes.io/control-plane", "effect": "NoSchedule" }""");
        foreach (var worker in Workers)
        {
            await AddMachineAsync(worker, taints: "");
        }

        await _plane.ApplyAsync(await File.ReadAllTextAsync(Path.Combine(AppContext.BaseDirectory, "kubernetes.yaml")));
        await CustomersAtWork.UntilAsync(
            "the first pods are scheduled",
            async () => (await Pod.ListAsync(_plane)).Count(pod => pod.Machine is not null) == _size);
        await SettleAsync(_ => true);
    }

    private async Task<IEnumerable<string>> ChangeAsync()
    {
        await _customers.StepAsync("A rollout of three pods", RollOutAsync);
        await _customers.StepAsync("Scaling to six pods", async () =>
        {
            await _plane.PatchAsync(Deployment, $$"""{ "spec": { "replicas": {{_size = 6}} } }""");
            await SettleAsync(_ => true);
        });
        await _customers.StepAsync("A rollout of six pods", RollOutAsync);
        await _customers.StepAsync("Spreading every group over three machines", () => CustomersAtWork.UntilAsync(
            "every group is on three machines", async () => await _kubelets.Serving[0].AskAsync("zones") == "3"));
        await _customers.StepAsync("The drain of a machine", () => DrainAsync(Workers[0]));
        return _kubelets.StoppedTogetherMax == 1
            ? _kubelets.Faults
            : _kubelets.Faults.Append($"Kubernetes has stopped {_kubelets.StoppedTogetherMax} pods at once.");
    }

    private Task<JsonNode> AddMachineAsync(string name, string taints) => _plane.SendAsync(
        HttpMethod.Post,
        "api/v1/nodes",
        $$"""
        {
          "metadata": { "name": "{{name}}", "labels": { "kubernetes.io/hostname": "{{name}}" } },
          "spec": { "taints": [{{taints}}] },
          "status": {
            "capacity": { "cpu": "8", "memory": "32Gi", "ephemeral-storage": "100Gi", "pods": "110" },
            "conditions": [{ "type": "Ready", "status": "True" }]
          }
        }
        """);

    private async Task RollOutAsync()
    {
        var old = (await Pod.ListAsync(_plane)).Select(pod => pod.Name).ToHashSet();
        await _plane.PatchAsync(
            Deployment, $$"""{ "spec": { "template": { "metadata": { "annotations": { "size": "{{_size}}" } } } } }""");

        // Each pod has its own time limit.
        for (var left = old.Count - 1; left >= 0; left--)
        {
            await CustomersAtWork.UntilAsync(
                $"only {left} old pods are left",
                async () => (await _kubelets.LookAsync()).Count(pod => old.Contains(pod.Name)) <= left);
        }

        await SettleAsync(_ => true);
    }

    /// <summary>Does what kubectl drain does.</summary>
    private async Task DrainAsync(string machine)
    {
        await _plane.PatchAsync($"api/v1/nodes/{machine}", """{ "spec": { "unschedulable": true } }""");
        foreach (var pod in (await Pod.ListAsync(_plane)).Where(pod => pod.Machine == machine))
        {
            await CustomersAtWork.UntilAsync($"{pod.Name} is evicted", async () =>
            {
                await _kubelets.LookAsync();
                return await _plane.EvictAsync(pod.Name);
            });
        }

        await SettleAsync(pod => pod.Machine != machine);
    }

    private Task SettleAsync(Func<Pod, bool> isInPlace) => CustomersAtWork.UntilAsync(
        $"{_size} pods are ready, and no other is left",
        async () => await _kubelets.LookAsync() is var pods && pods.Count == _size && _kubelets.Serving.Count == _size
            && pods.TrueForAll(pod => pod is { IsReady: true, IsDeleted: false } && isInPlace(pod)));
}
