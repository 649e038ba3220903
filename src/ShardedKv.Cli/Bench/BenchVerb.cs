using System.CommandLine;
using System.Text.Json;
using ShardedKv.Cli.Credentials;
using ShardedKv.Cli.Options;
using ShardedKv.Cli.Terminal;
using ShardedKv.Client;
using ShardedKv.Client.Certificates;

namespace ShardedKv.Cli.Bench;

/// <summary><c>skv bench</c>: a closed loop of clients against this store, or against etcd with the same clients.</summary>
internal static class BenchVerb
{
    public static Command Create()
    {
        var connection = new ConnectionOptions(withProxy: false);
        var clients = Number(
            "--clients", 64, 1, 100_000,
            "Number of connections, spread over all addresses. Each has one request in flight.");
        var op = Choice("--op", "put", ["put", "get", "mixed"],
            "The operation to measure; get and mixed write the keys first.");
        var value = Number("--value", 256, 0, 1 << 20, "Size of each value in bytes.");
        var keys = Number(
            "--keys", 10_000, 1, int.MaxValue, "Number of distinct keys; each request picks one at random.");
        var seconds = Number("--seconds", 10, 1, 86_400, "Duration of the measurement in seconds.");
        var warmup = Number("--warmup", 2, 0, 86_400, "Seconds of warm-up before the measurement starts.");
        var target = Choice("--target", "skv", ["skv", "etcd"],
            "The system to measure. etcd is called through its HTTP gateway (v3 API).");
        var json = new Option<bool>("--json") { Description = "Print the results as JSON." };
        var command = new Command("bench", "Measure throughput and latency. It writes keys named bench-0000000000 and so on: use a test cluster.")
        {
            clients, op, value, keys, seconds, warmup, target, json,
        };
        connection.AddTo(command);
        command.SetAction((arguments, cancellation) => RunAsync(
            new BenchSettings(
                connection.Addresses(arguments),
                arguments.GetValue(clients)!.Value,
                Enum.Parse<BenchOperation>(arguments.GetValue(op)!, ignoreCase: true),
                arguments.GetValue(value)!.Value,
                arguments.GetValue(keys)!.Value,
                TimeSpan.FromSeconds(arguments.GetValue(seconds)!.Value),
                TimeSpan.FromSeconds(arguments.GetValue(warmup)!.Value)),
            arguments.GetValue(target) == "etcd"
                ? Connector(connection.ReadWithoutToken(arguments).Options, isEtcd: true)
                : Connector(connection.Read(arguments), isEtcd: false),
            arguments.GetValue(json),
            cancellation));
        return command;
    }

    private static Func<Uri, byte[], IBenchConnection> Connector(KvClientOptions options, bool isEtcd)
    {
        var tls = ClientTls.Of(options);
        return (address, value) => new HttpBenchConnection(address, value, options, tls, isEtcd);
    }

    private static async Task<int> RunAsync(
        BenchSettings settings, Func<Uri, byte[], IBenchConnection> connect, bool json, CancellationToken cancellation)
    {
        BenchResult result;
        try
        {
            var progress = Console.IsErrorRedirected ? null : Console.Error;
            result = await new BenchRun(settings, connect, progress).RunAsync(cancellation).ConfigureAwait(false);
        }
        catch (BenchException failure)
        {
            await ErrorOutput.LineAsync(failure.Message).ConfigureAwait(false);
            return (int)ExitCode.Unavailable;
        }

        if (result.Requests == 0 && !json)
        {
            var errors = string.Concat(result.Errors.Select(error => $" Error '{error.Key}': {error.Value} times."));
            await ErrorOutput.LineAsync($"No request to {string.Join(", ", settings.Addresses)} succeeded.{errors}")
                .ConfigureAwait(false);
            return (int)ExitCode.Unavailable;
        }

        await Output.LineAsync(json ? JsonSerializer.Serialize(result, BenchJsonContext.Default.BenchResult) : result.ToText()).ConfigureAwait(false);
        return (int)(result.Requests > 0 ? ExitCode.Ok : ExitCode.Unavailable);
    }

    private static Option<int?> Number(string name, int @default, int min, int max, string description) =>
        WholeNumber.Option<int>(name, description, min, max, @default);

    private static Option<string> Choice(string name, string @default, string[] choices, string description)
    {
        var option = new Option<string>(name) { Description = description, DefaultValueFactory = _ => @default };
        option.AcceptOnlyFromAmong(choices);
        return option;
    }
}
