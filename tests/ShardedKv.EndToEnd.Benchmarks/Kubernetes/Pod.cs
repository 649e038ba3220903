using System.Text.Json.Nodes;

namespace ShardedKv.EndToEnd.Benchmarks.Kubernetes;

/// <summary>A pod as the API server lists it.</summary>
internal sealed class Pod(JsonNode json)
{
    public const string All = "api/v1/namespaces/default/pods";

    public string Name => (string)json["metadata"]!["name"]!;

    /// <summary>Null while it is pending.</summary>
    public string? Machine => (string?)json["spec"]!["nodeName"];

    public bool IsDeleted => json["metadata"]!["deletionTimestamp"] is not null;

    public TimeSpan Grace => TimeSpan.FromSeconds((int)json["spec"]!["terminationGracePeriodSeconds"]!);

    public bool IsReady => json["status"]!["conditions"]?.AsArray()
        .Any(condition => (string?)condition!["type"] == "Ready" && (string?)condition["status"] == "True") == true;

    public static async Task<List<Pod>> ListAsync(ControlPlane plane) =>
        [.. (await plane.SendAsync(HttpMethod.Get, All))["items"]!.AsArray().Select(item => new Pod(item!))];

    /// <summary>The variables of its container, as a kubelet fills them in.</summary>
    public Dictionary<string, string> Environment(string address) => json["spec"]!["containers"]![0]!["env"]!.AsArray()
        .ToDictionary(variable => (string)variable!["name"]!, variable => (string?)variable!["value"]
            ?? ((string?)variable["valueFrom"]!["fieldRef"]!["fieldPath"]) switch
            {
                "status.podIP" => address,
                "metadata.name" => Name,
                "spec.nodeName" => Machine!,
                var other => throw new InvalidOperationException($"These kubelets do not know the field {other}."),
            });
}
