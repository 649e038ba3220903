using System.Text;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using ShardedKv.Http.Json;

namespace ShardedKv.Client.Hosting;

/// <summary>Counts the keys of an unused prefix, because such a request needs the leader of every shard.</summary>
internal sealed class ClientHealthCheck(KvClient client) : IHealthCheck
{
    private const string UnusedPrefix = "sharded-kv-health-check/";

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    public async Task<HealthCheckResult> CheckHealthAsync(
        HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        var began = TimeProvider.System.GetTimestamp();
        var answer = await client.AskForCallerAsync(Timeout, cancellationToken).ConfigureAwait(false);
        if (ReadablePrefix(answer?.Read(ContractJson.Types.CallerDocument)) is not { } prefix)
        {
            return HealthCheckResult.Healthy("A node accepts the user, who has no prefix to check the shards with.");
        }

        var left = answer is null ? Timeout : Timeout - TimeProvider.System.GetElapsedTime(began);
        if (left <= TimeSpan.Zero)
        {
            return new HealthCheckResult(context.Registration.FailureStatus, "No node of the store answers in time.");
        }

        try
        {
            await client.WithTimeout(left).CountAsync(prefix + UnusedPrefix, cancellationToken).ConfigureAwait(false);
            return HealthCheckResult.Healthy("Every shard of the store answers.");
        }
        catch (KvException failure)
        {
            return new HealthCheckResult(context.Registration.FailureStatus, failure.Message, failure);
        }
    }

    /// <returns>Null if the user may read no prefix that is text.</returns>
    private static string? ReadablePrefix(CallerDocument? caller) => caller?.User is null
        ? ""
        : caller.Grants.Where(grant => grant.Prefix64 is null && grant.Rights.Contains("read"))
            .Select(grant => grant.Prefix is { } prefix ? Encoding.UTF8.GetString(prefix.Bytes.Span) : "")
            .MinBy(prefix => prefix.Length);
}
