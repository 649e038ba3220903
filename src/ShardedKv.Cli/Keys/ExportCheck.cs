using System.Text.Json;
using ShardedKv.Cli.Terminal;
using ShardedKv.Client;
using ShardedKv.Client.Http;
using ShardedKv.Core.Requests;
using ShardedKv.Http.Routes;
using ShardedKv.Node.Http;

namespace ShardedKv.Cli.Keys;

/// <summary>Warns when an export may lack expiry times, because a node of an earlier version can serve it.</summary>
internal static class ExportCheck
{
    /// <summary>The check is only advice, so it may delay the end of an export by no more than this.</summary>
    private static readonly TimeSpan DelayMax = TimeSpan.FromSeconds(2);

    private static readonly NodeRequest Request = NodeRequest.To(ClusterRoutes.Configuration);

    /// <summary>Runs beside the export, so that a slow first request costs the two the same time.</summary>
    public static async Task WarnAsync(KvClientOptions connection, CancellationToken cancellation)
    {
        var level = await LevelAsync(connection, cancellation).ConfigureAwait(false);
        if (level is >= FeatureLevels.Expiry and < FeatureLevels.ListedExpiry)
        {
            await ErrorOutput.WarnAsync(
                "Until all nodes are upgraded, rows can lack expiresAfterMs, and their copies would never expire. "
                + "'skv backup' keeps expiry times.").ConfigureAwait(false);
        }
    }

    /// <summary>Waits briefly for a check that is still running when its export has ended.</summary>
    public static async Task FinishAsync(Task check, CancellationToken cancellation) =>
        await (await Task.WhenAny(check, Task.Delay(DelayMax, cancellation)).ConfigureAwait(false))
            .ConfigureAwait(false);

    /// <returns>Null if no node tells the cluster's feature level in time.</returns>
    private static async Task<int?> LevelAsync(KvClientOptions connection, CancellationToken cancellation)
    {
        using var cluster = new ClusterHttp(connection);
        try
        {
            var answer = await cluster.SendAsync(Request, connection.Timeout, cancellation).ConfigureAwait(false);
            return answer is NodeAnswer.Answered { IsSuccess: true } answered
                ? ConfigurationJson.Read(answered.Body.Span).FeatureLevel
                : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
