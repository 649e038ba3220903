namespace ShardedKv.EndToEnd.Benchmarks.Rollouts;

/// <summary>Takes the shop from one instance to three and back, under load and with kills on the way.</summary>
internal sealed class InstancesRun(string folder, TextWriter output) : IDisposable
{
    public const string Usage = """
        instances [DIRECTORY]
        Takes the shop from one instance to two, kills the second, grows to three, kills each in turn, drains to one,
        and replaces that one. The exit code is 1 if an order is lost or a step fails. The directory keeps the logs.
        """;

    private readonly int _port = FreePorts.Blocks(1).Http;
    private readonly SortedDictionary<int, ShopHost> _hosts = [];
    private readonly List<ShopHost> _started = [];
    private readonly List<string> _faults = [];
    private readonly CustomersAtWork _customers = new(output);
    private bool _areTemporary;

    public Task<int> RunAsync() => _customers.RunAsync(() => StartAsync(1), ChangeAsync);

    public void Dispose() => _started.ForEach(host => host.Dispose());

    private static string AddressOf(int number) => $"127.2.0.{number}";

    private async Task<IEnumerable<string>> ChangeAsync()
    {
        await StepAsync("A second instance", "1 one-voter", () => StartAsync(2));
        await StepAsync("It is killed", null, () => Task.FromResult(Kill(2)));
        await StepAsync("Two more instances", "3", async () =>
        {
            await StartAsync(3);
            await StartAsync(4);
        });
        foreach (var number in _hosts.Keys.ToList())
        {
            await StepAsync($"Instance {number} is killed", null, () => Task.FromResult(Kill(number)));
            await StepAsync("It starts again", "3", () => StartAsync(number));
        }

        await StepAsync("A drain to two instances", "2 two-voters", () => DrainAsync(1));
        await StepAsync("A drain to one instance", "1", () => DrainAsync(3));
        _areTemporary = true;
        await StepAsync("A temporary instance replaces it", "1", async () =>
        {
            await StartAsync(5);
            await DrainAsync(4);
        });
        await StepAsync("A rollout of that instance", "1", async () =>
        {
            await StartAsync(6);
            await StopAsync(5);
        });
        return _faults;
    }

    /// <param name="voters">What the insider has to say in the end; null if that does not matter.</param>
    private Task StepAsync(string name, string? voters, Func<Task> run) => _customers.StepAsync(name, async () =>
    {
        await run();
        await CustomersAtWork.UntilAsync(
            $"after '{name}', the voters and findings are '{voters}'",
            async () => voters is null || await _hosts.Values.First().AskAsync("voters") == voters);
    });

    private async Task StartAsync(int number)
    {
        var settings = new Dictionary<string, string>
        {
            ["Remote__HostName"] = AddressOf(number),
            ["Remote__Port"] = $"{_port + 1}",
            ["Store__Bootstrap__Service"] = string.Join(',', _hosts.Keys.Append(number).Select(AddressOf)),
            ["Store__Bootstrap__Total"] = "1",
            ["Store__Temporary"] = $"{_areTemporary}",
        };
        var host = new ShopHost($"shop-{number}", new Uri($"http://{AddressOf(number)}:{_port}"), folder, settings);
        _started.Add(host);
        await host.ReadyAsync();
        _hosts.Add(number, host);
        _customers.SendTo([.. _hosts.Values]);
    }

    private ShopHost Take(int number)
    {
        _hosts.Remove(number, out var host);
        _customers.SendTo([.. _hosts.Values]);
        return host!;
    }

    private ShopHost Kill(int number)
    {
        var host = Take(number);
        host.Dispose();
        return host;
    }

    private async Task DrainAsync(int number)
    {
        if (await _hosts.Values.Last().AskAsync($"drain shop-{number}") is not "Done" and var answer)
        {
            throw new InvalidOperationException($"The drain of instance {number} has failed: {answer}");
        }

        await StopAsync(number);
    }

    private async Task StopAsync(int number)
    {
        if (await Take(number).StopAsync() is { } fault)
        {
            _faults.Add(fault);
        }
    }
}
