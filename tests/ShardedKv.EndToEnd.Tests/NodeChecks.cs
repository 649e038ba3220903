namespace ShardedKv.EndToEnd.Tests;

/// <summary>Waits for what a running node does. The time limit only guards against hanging.</summary>
internal static class NodeChecks
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    public static Task SaysAsync(this TestNode node, string text) =>
        UntilAsync(node, $"say '{text}'", () => Task.FromResult(node.Output.Contains(text, StringComparison.Ordinal)));

    public static async Task WritesAsync(this TestNode node)
    {
        using var http = NodeHttp.Client(Patience);
        await UntilAsync(node, "take a write", async () =>
        {
            using var value = new StringContent("v");
            using var answer = await http.PutAsync(new Uri(node.Address, $"/v1/kv/{node.Name}"), value);
            return answer.IsSuccessStatusCode;
        });
    }

    /// <returns>What <c>skv health</c> printed when it first exited with 0.</returns>
    public static async Task<string> HealthyAsync(this TestNode node)
    {
        (int Code, string Output, string) health = default;
        await UntilAsync(node, "become healthy", IsHealthyAsync, () => health.Output);
        return health.Output!;

        async Task<bool> IsHealthyAsync() =>
            (health = await SkvProcess.RunAsync("health", "--address", $"{node.Address}")).Code == 0;
    }

    private static async Task UntilAsync(
        TestNode node, string what, Func<Task<bool>> isDone, Func<string?>? last = null)
    {
        using var patience = new CancellationTokenSource(Patience);
        while (!await isDone())
        {
            Assert.False(
                patience.IsCancellationRequested, $"{node.Name} did not {what}: {last?.Invoke()}\n{node.Output}");
            await Task.Delay(TimeSpan.FromMilliseconds(50));
        }
    }
}
