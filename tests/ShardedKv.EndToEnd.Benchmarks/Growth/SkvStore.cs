using System.Buffers.Text;
using System.Diagnostics;
using System.Net;
using System.Runtime.InteropServices;
using ShardedKv.Cli.Bench;
using ShardedKv.EndToEnd.Benchmarks.Raw;

namespace ShardedKv.EndToEnd.Benchmarks.Growth;

/// <summary>Stand-alone nodes with three groups, which <c>skv put-many</c> loads.</summary>
internal sealed class SkvStore(string name, int keys, int nodes, string directory, string program, string settings)
    : LoadedStore(name, keys, nodes, directory)
{
    public override async Task LoadAsync()
    {
        var start = new ProcessStartInfo(program, ["put-many", "--address", Addresses[0].Authority, "--timeout", "2m"])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        };
        using var import = Process.Start(start)!;
        await Task.Run(() => WriteRows(import.StandardInput.BaseStream));
        if ((await import.StandardOutput.ReadToEndAsync()).Trim() != $"{Keys}")
        {
            throw new InvalidOperationException($"skv put-many did not load all keys into {Name}.");
        }
    }

    /// <summary>Runs a command of skv against the first node.</summary>
    public async Task RunSkvAsync(params string[] arguments)
    {
        using var command = Process.Start(new ProcessStartInfo(program, [.. arguments, "--address", Addresses[0].Authority])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        var said = await Task.WhenAll(command.StandardOutput.ReadToEndAsync(), command.StandardError.ReadToEndAsync());
        await command.WaitForExitAsync();
        if (command.ExitCode != 0)
        {
            throw new InvalidOperationException($"skv {arguments[0]} failed: {string.Concat(said)}");
        }
    }

    public override Task<BenchResult> RunAsync(BenchOperation operation, TimeSpan time) => new BenchRun(
        SettingsOf(operation, time),
        (address, value) => new RawBenchConnection(address, new RandomValues(new SkvForm(address, value), ValueBytes)),
        null).RunAsync(CancellationToken.None);

    protected override string[] CommandOf(int node, string folder)
    {
        var first = string.Join(", ", Addresses.Select((_, at) => $"\"n{at}@127.0.0.1:{Ports.Remote + at}\""));
        File.WriteAllText(folder + ".conf", $$"""
            sharded-kv {
              node { name = n{{node}}, data-directory = "{{folder}}" }
              http.port = {{Ports.Http + node}}
              bootstrap.nodes = [{{first}}]
              groups = 3
              {{settings}}
            }
            akka.remote.dot-netty.tcp.port = {{Ports.Remote + node}}
            """);
        return [program, "node", "--config", folder + ".conf"];
    }

    protected override async Task<bool> ServesAsync(HttpClient http)
    {
        for (var key = 0; key < 32; key++)
        {
            using var answer = await http.GetAsync(new Uri(Addresses[0], $"/v1/kv/bench-{key:d10}"));
            if (answer.StatusCode is not (HttpStatusCode.OK or HttpStatusCode.NotFound))
            {
                return false;
            }
        }

        return true;
    }

    private void WriteRows(Stream input)
    {
        using var rows = new BufferedStream(input, 1 << 16);
        var (key, value, text) = (new byte[BenchKey.Bytes], new byte[ValueBytes], new byte[2 * ValueBytes]);
        for (var place = 0; place < Keys; place++)
        {
            BenchKey.Write(KeyAt(place), key);
            Random.Shared.NextBytes(value);
            rows.Write("{\"key\":\""u8);
            rows.Write(key);
            rows.Write("\",\"value64\":\""u8);
            rows.Write(text, 0, Base64Url.EncodeToUtf8(value, text));
            rows.Write("\"}\n"u8);
        }
    }

    private sealed class RandomValues(SkvForm form, int valueBytes) : IRequestForm
    {
        public ReadOnlyMemory<byte> Put(int key)
        {
            var request = form.Put(key);
            Random.Shared.NextBytes(MemoryMarshal.AsMemory(request).Span[^valueBytes..]);
            return request;
        }

        public ReadOnlyMemory<byte> Get(int key) => form.Get(key);

        public bool HasValue(in HttpResponse response) => form.HasValue(response);

        public bool IsWritten(in HttpResponse response) => form.IsWritten(response);
    }
}
