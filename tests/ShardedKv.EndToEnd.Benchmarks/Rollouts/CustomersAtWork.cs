using System.Diagnostics;
using ShardedKv.EndToEnd.Benchmarks.Shops;

namespace ShardedKv.EndToEnd.Benchmarks.Rollouts;

/// <summary>Customers that order while a run changes the shop's hosts. At the end, none of their orders may be lost.
/// </summary>
internal sealed class CustomersAtWork(TextWriter output)
{
    private const int Count = 4;

    private static readonly TimeSpan PatienceMax = TimeSpan.FromMinutes(3);

    private readonly Uri[] _targets = new Uri[12];
    private OrderingCustomer[] _customers = [];

    /// <summary>Sends the customers to these hosts from now on.</summary>
    public void SendTo(IReadOnlyList<ShopHost> hosts)
    {
        for (var target = 0; target < _targets.Length && hosts.Count > 0; target++)
        {
            _targets[target] = hosts[target % hosts.Count].Address;
        }
    }

    /// <exception cref="TimeoutException">The condition does not come true.</exception>
    public static async Task UntilAsync(string what, Func<Task<bool>> isTrue)
    {
        for (var since = Stopwatch.StartNew(); !await isTrue(); await Task.Delay(TimeSpan.FromMilliseconds(250)))
        {
            if (since.Elapsed > PatienceMax)
            {
                throw new TimeoutException($"After {PatienceMax}, this is still not true: {what}.");
            }
        }
    }

    /// <summary>Runs one step. Every customer must then be answered again.</summary>
    public async Task StepAsync(string name, Func<Task> run)
    {
        var from = Stopwatch.GetTimestamp();
        await run();
        var answered = Array.ConvertAll(_customers, customer => customer.Answered);
        await UntilAsync($"the customers are served after '{name}'", () => Task.FromResult(
            _customers.Zip(answered).All(customer => customer.First.Answered > customer.Second + 10)));
        var wait = _customers.Max(customer => customer.LongestGap(from, Stopwatch.GetTimestamp()));
        var took = Stopwatch.GetElapsedTime(from);
        await output.WriteLineAsync($"{name}: {took.TotalSeconds:f1} s. The longest wait was {wait.TotalSeconds:f1} s.");
    }

    /// <param name="open">Starts the first hosts.</param>
    /// <param name="change">Changes the hosts in steps, and returns what has gone wrong.</param>
    /// <returns>The exit code.</returns>
    public async Task<int> RunAsync(Func<Task> open, Func<Task<IEnumerable<string>>> change)
    {
        List<string> faults = [];
        using var closing = new CancellationTokenSource();
        try
        {
            await open();
            _customers = [.. Enumerable.Range(0, Count).Select(number => new OrderingCustomer(_targets, number))];
            var ordering =
                Task.WhenAll(_customers.Select(customer => Task.Run(() => customer.RunAsync(closing.Token))));
            faults.AddRange(await change());
            await closing.CancelAsync();
            await ordering;
            faults.AddRange(await OrdersRun.CheckAsync(_customers, _targets[0]));
        }
        catch (Exception failure)
            when (failure is InvalidOperationException or TimeoutException or HttpRequestException)
        {
            await closing.CancelAsync();
            faults.Add(failure.Message);
        }

        faults.Take(20).ToList().ForEach(output.WriteLine);
        await output.WriteLineAsync(faults.Count == 0
            ? $"All {_customers.Sum(customer => customer.Answered)} acknowledged events are there, once and in order."
            : $"{faults.Count} checks have failed.");
        return faults.Count == 0 ? 0 : 1;
    }
}
