using System.Text;
using System.Text.Json.Nodes;
using ShardedKv.Core.Health;
using ShardedKv.Node.Http;

namespace ShardedKv.Console.Tests;

internal static class JudgedStatus
{
    /// <summary>A status that a test has changed, with the verdict that a node would give on it.</summary>
    public static string Of(JsonNode changed)
    {
        var status = StatusJson.Read(Encoding.UTF8.GetBytes(changed.ToJsonString()));
        return Encoding.UTF8.GetString(StatusJson.Write(status with { Health = HealthEvaluator.Of(status) }));
    }
}
