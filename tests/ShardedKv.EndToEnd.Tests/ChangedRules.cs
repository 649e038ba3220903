using System.Net;
using System.Text.Json.Nodes;

namespace ShardedKv.EndToEnd.Tests;

/// <summary>
/// Requests whose log entries do something else from some feature level on: transactions on keys that expire, repeated
/// transactions, fencing tokens that were never issued, and large values that expire.
/// </summary>
internal static class ChangedRules
{
    private const int Rounds = 12;
    private const int TransactionsPerRound = 6;

    /// <summary>Any answer but a 500 will do, because the cluster may still follow the older rule.</summary>
    /// <param name="name">Part of each key and id, so that several callers do not wait for each other.</param>
    public static async Task ExerciseAsync(HttpClient http, Uri node, string name)
    {
        var acquire = $$"""{"op":"acquire","lock":"{{name}}","holder":"test","expiresAfterMs":3600000}""";
        var token = JsonNode.Parse(await SendAsync("POST", "/v1/lock", acquire))?["token"]?.GetValue<string>();
        await SendAsync("PUT", $"/v1/kv/{name}-large?expires-after=200ms", new string('x', 1_500_000));
        for (var round = 0; round < Rounds; round++)
        {
            var (stock, fenced) = ($"{name}-stock-{round}", $"/v1/kv/{name}-fenced-{round}");
            var order = $$"""
                {"if":[{"key":"{{stock}}","ifPresent":true}],
                 "then":[{"op":"increment","key":"{{stock}}","by":-1},{"op":"append","key":"{{name}}","value":"x"}]}
                """;
            await SendAsync("PUT", $"/v1/kv/{stock}?expires-after=30ms", "1000");
            for (var sent = 0; sent < TransactionsPerRound; sent++)
            {
                // Each is sent twice.
                await SendAsync("POST", "/v1/transaction", order, "Idempotency-Key", $"{stock}-{sent / 2}");
            }

            await SendAsync("PUT", fenced, "holder", "Lock-Token", token);
            await SendAsync("PUT", fenced, "stranger", "Lock-Token", $"999999@{name}");
        }

        async Task<string> SendAsync(string method, string target, string body, string header = "", string? value = null)
        {
            using var request = new HttpRequestMessage(new HttpMethod(method), new Uri(node, target));
            request.Content = new StringContent(body);
            if (value is not null)
            {
                request.Headers.Add(header, value);
            }

            using var answer = await http.SendAsync(request);
            var text = await answer.Content.ReadAsStringAsync();
            Assert.True(
                answer.StatusCode is not (HttpStatusCode.InternalServerError or HttpStatusCode.BadRequest),
                $"{method} {target} is answered with {(int)answer.StatusCode}: {text}");
            return text;
        }
    }
}
