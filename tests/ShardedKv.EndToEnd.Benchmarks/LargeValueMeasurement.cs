using System.Diagnostics;
using System.Globalization;
using System.Net.Http.Headers;
using System.Security.Cryptography;

namespace ShardedKv.EndToEnd.Benchmarks;

/// <summary>How much memory nodes take for one large value.</summary>
internal static class LargeValueMeasurement
{
    public const string Usage = """
        large [MIB] [--set SETTING=VALUE ...]

        Three node processes, as deploy/skv@.service starts them. A value of so many MiB (1024) is put through one and read through another. Printed is how long that takes, and each node's
        resident memory: before, when it has passed on a value of 8 MiB and so loaded its code, and at its highest. Linux only.
        """;

    private const int Mebibyte = 1 << 20;
    private const int FirstMebibytes = 8;

    private static readonly TimeSpan TransferMax = TimeSpan.FromHours(1);
    private static readonly string[] Nodes = ["n1", "n2", "n3"];
    private static readonly Dictionary<string, string> AsService = new() { ["DOTNET_TieredPGO"] = "1", ["DOTNET_GCgen0size"] = "0x2000000" };

    /// <returns>Null: they are not as <see cref="Usage"/> says.</returns>
    public static (int Mebibytes, string[] Settings)? Read(string[] arguments)
    {
        var (mebibytes, settings) = arguments is [var first, .. var rest] && int.TryParse(first, NumberStyles.None, CultureInfo.InvariantCulture, out var given) ? (given, rest) : (1024, arguments);
        return mebibytes > 0 && settings.Chunk(2).All(pair => pair is ["--set", _]) ? (mebibytes, settings) : null;
    }

    public static async Task RunAsync(int mebibytes, string[] settings, TestFolder folder, TextWriter output)
    {
        await using var cluster = await RunningCluster.StartAsync(folder.Sub("data"), FreePorts.Blocks(Nodes.Length), AsService, settings);
        await cluster.WaitForAsync(cluster.Addresses[0], "all groups have leaders", StatusClient.HasLeaders);
        using var http = new HttpClient { Timeout = TransferMax };
        var file = Path.Combine(folder.Path, "value");
        await UpAndDownAsync(http, cluster, file, FirstMebibytes);
        var before = Array.ConvertAll(Nodes, node => Mebibytes(cluster, node, "VmRSS"));

        var (up, down) = await UpAndDownAsync(http, cluster, file, mebibytes);

        output.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{mebibytes} MiB: up through n1 in {up.TotalSeconds:0.0} s, down through n2 in {down.TotalSeconds:0.0} s"));
        output.WriteLine($"{"MiB",4} {"before",7} {"highest",8} {"more",5}");
        foreach (var (node, resident) in Nodes.Zip(before))
        {
            var highest = Mebibytes(cluster, node, "VmHWM");
            output.WriteLine($"{node,4} {resident,7} {highest,8} {highest - resident,5}");
        }
    }

    private static async Task<(TimeSpan Up, TimeSpan Down)> UpAndDownAsync(HttpClient http, RunningCluster cluster, string file, int mebibytes)
    {
        var sum = await WriteAsync(file, mebibytes);
        var path = $"/v1/kv/large-{mebibytes}";
        var began = Stopwatch.GetTimestamp();
        using (var content = new StreamContent(File.OpenRead(file)) { Headers = { ContentType = new MediaTypeHeaderValue("application/octet-stream") } })
        {
            using var answer = await http.PutAsync(new Uri(cluster.Addresses[0], path), content);
            answer.EnsureSuccessStatusCode();
        }

        var put = Stopwatch.GetTimestamp();
        await using var read = await http.GetStreamAsync(new Uri(cluster.Addresses[1], path));
        return (await SHA256.HashDataAsync(read)).AsSpan().SequenceEqual(sum)
            ? (Stopwatch.GetElapsedTime(began, put), Stopwatch.GetElapsedTime(put))
            : throw new InvalidOperationException("What was read is not what was put.");
    }

    /// <returns>The SHA-256 of the file's random bytes.</returns>
    private static async Task<byte[]> WriteAsync(string file, int mebibytes)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        await using var stream = File.Create(file);
        var (random, piece) = (new Random(mebibytes), new byte[Mebibyte]);
        for (var written = 0; written < mebibytes; written++)
        {
            random.NextBytes(piece);
            hash.AppendData(piece);
            await stream.WriteAsync(piece);
        }

        stream.Flush(flushToDisk: true);
        return hash.GetHashAndReset();
    }

    /// <param name="name">Of a line of the process's status, which counts KiB.</param>
    private static long Mebibytes(RunningCluster cluster, string node, string name) => long.Parse(
        File.ReadLines($"/proc/{cluster.NodeProcessId(node)}/status").Single(line => line.StartsWith(name + ":", StringComparison.Ordinal)).Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries)[1],
        CultureInfo.InvariantCulture) / 1024;
}
