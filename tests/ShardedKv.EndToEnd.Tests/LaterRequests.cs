using System.Net;
using ShardedKv.Core.Requests;

namespace ShardedKv.EndToEnd.Tests;

/// <summary>One request of each kind that came after the first program that later ones run beside.</summary>
internal static class LaterRequests
{
    private const int LoginsLevel = 42;

    private static readonly (int Level, string Method, string Target, string? Body)[] All =
    [
        (FeatureLevels.Scans, "GET", "/v1/kv?prefix=later-", null),
        (FeatureLevels.Counters, "POST", "/v1/kv/later-counter?op=increment", "1"),
        (FeatureLevels.Expiry, "PUT", "/v1/kv/later-expiring?expires-after=1h", "for an hour"),
        (FeatureLevels.Batches, "POST", "/v1/batch", """[{"op":"put","key":"later-batch","value":"v"}]"""),
        (FeatureLevels.Batches, "POST", "/v1/put-many", """[{"key":"later-many","value":"v"}]"""),
        (FeatureLevels.Watches, "GET", "/v1/watch?prefix=later-", null),
        (FeatureLevels.ManyReads, "POST", "/v1/get-many", """["later-many"]"""),
        (FeatureLevels.Transactions, "POST", "/v1/transaction", """{"then":[{"op":"put","key":"later-a","value":"v"},{"op":"put","key":"later-b","value":"v"}]}"""),
        (FeatureLevels.Locks, "POST", "/v1/lock", """{"op":"acquire","lock":"later","holder":"the test"}"""),
        (LoginsLevel, "POST", "/v1/auth/disable", null),
    ];

    /// <summary>Those above the cluster's level are answered "not yet", and the others are done.</summary>
    /// <param name="node">It runs today's program, and knows the cluster's level.</param>
    public static async Task AreDoneUpToAsync(int level, HttpClient http, Uri node)
    {
        foreach (var (needed, method, target, body) in All)
        {
            using var request = new HttpRequestMessage(new HttpMethod(method), new Uri(node, target)) { Content = body is null ? null : new StringContent(body) };
            request.Headers.Accept.ParseAdd("application/json");
            using var answer = await http.SendAsync(request);
            var text = await answer.Content.ReadAsStringAsync();
            Assert.True(
                needed <= level ? answer.IsSuccessStatusCode : answer.StatusCode == HttpStatusCode.NotImplemented && text.Contains("feature-level", StringComparison.Ordinal),
                $"{method} {target} needs feature level {needed}. At level {level} the answer is {(int)answer.StatusCode}: {text}");
        }
    }
}
