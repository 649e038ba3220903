using System.Diagnostics;
using System.Net;
using Akka.Actor;
using Akka.Configuration;
using ShardedKv.Actors;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Objects;
using ShardedKv.Core.Requests;

namespace ShardedKv.EndToEnd.Tests;

/// <summary>Disks that clients have filled with their data are emptied by clients.</summary>
public sealed class EmptyingTests : IDisposable
{
    // Writes stop below 128 MiB and resume above 160 MiB.
    private const string Reserve = "sharded-kv.disk.free-bytes-min = 128MiB";
    private const int DiskMebibytes = 210;
    private const int BytesThatKeepDisksFull = (DiskMebibytes - 160) << 20;
    private static readonly TimeSpan TimeToFreeSpace = TimeSpan.FromSeconds(5);

    private readonly TestFolder _folder = new();
    private readonly HttpClient _http = new();

    public void Dispose()
    {
        _http.Dispose();
        _folder.Dispose();
    }

    [Trait("Category", "Long")]
    [SkippableFact]
    public async Task Full_disks_take_deletes_and_lock_renewals_are_named_by_skv_health_and_take_writes_again()
    {
        using var first = SmallDisk.Mount(_folder.Sub("n1"), DiskMebibytes);
        using var second = SmallDisk.Mount(_folder.Sub("n2"), DiskMebibytes);
        using var third = SmallDisk.Mount(_folder.Sub("n3"), DiskMebibytes);
        await using var nodes = await TestNodes.StartAsync(_folder.Path, 3, Reserve);
        var address = _http.BaseAddress = nodes[0].Address;
        await SendAsync(HttpStatusCode.OK, "/v1/lock", Lock("acquire"));
        var keys = await FillAsync(nodes, 50_000);

        var health = await SkvProcess.RunAsync("health", "--address", address.Authority);
        Assert.Equal(1, health.Code);
        Assert.StartsWith("degraded: ", health.Output);
        Assert.Contains("writes are refused by g1, g2, g3", health.Output);
        Assert.Matches("the disk is full on n[12], n[23]", health.Output);
        Assert.Contains("disk full", (await SkvProcess.RunAsync("status", "--address", address.Authority)).Output);
        Assert.Contains("\"held\":true", await SendAsync(HttpStatusCode.OK, "/v1/lock", Lock("renew")));
        await SendAsync(HttpStatusCode.OK, "/v1/lock", Lock("release"));
        await SendAsync(HttpStatusCode.NoContent, $"/v1/kv/{keys[0]}?op=expire&expires-after=1ms", "");
        await SendAsync(HttpStatusCode.OK, "/v1/batch", $"[{Delete(keys[1])}]");
        var deletes = string.Join(',', keys[2..12].Select(Delete));
        await SendAsync(HttpStatusCode.OK, "/v1/transaction", $$"""{"then":[{{deletes}}]}""");
        var mixed = $$"""{"then":[{{Delete(keys[13])}},{"op":"put","key":"new","value":"v"}]}""";
        await SendAsync(HttpStatusCode.InsufficientStorage, "/v1/transaction", mixed);
        Assert.Equal(0, (await SkvProcess.RunAsync("delete", keys[12], "--address", address.Authority)).Code);
        await EmptyAsync(nodes, keys[13..]);

        // These values are stored in parts, which normally stay for an hour after their key is deleted.
        await EmptyAsync(nodes, await FillAsync(nodes, 2_000_000));

        await Eventually.HoldsAsync(
            "skv health says healthy",
            async () => (await SkvProcess.RunAsync("health", "--address", address.Authority)).Code == 0,
            () => nodes[0].Output);
        Assert.All(nodes.All, node => Assert.DoesNotContain("is down and will restart", node.Output));

        static string Lock(string op) => $$"""{"op":"{{op}}","lock":"job","holder":"me"{{Lasts(op)}}}""";
        static string Lasts(string op) => op == "release" ? "" : ",\"expiresAfterMs\":600000";
        static string Delete(string key) => $$"""{"op":"delete","key":"{{key}}"}""";
    }

    [Trait("Category", "Long")]
    [SkippableFact]
    public async Task An_embedded_node_removes_the_parts_of_the_upload_that_filled_its_disk_and_takes_writes_again()
    {
        using var disk = SmallDisk.Mount(_folder.Sub("data"), DiskMebibytes);
        var system = ActorSystem.Create("shop", ConfigurationFactory.ParseString($$"""
            akka { loglevel = OFF, stdout-loglevel = OFF }
            sharded-kv.node { name = n1, data-directory = "{{Path.Combine(disk.Path, "n1")}}" }
            sharded-kv.bootstrap.nodes = ["n1@localhost:1"]
            sharded-kv.disk.interval = 50ms
            {{Reserve}}
            """));
        try
        {
            var store = ShardedKvExtension.Get(system).Store;
            var small = new Put(Key.FromText("small"), "v"u8.ToArray());
            await Eventually.HoldsAsync("the node serves", async () => await store.AskAsync(small) is Done, () => "");
            using var tooLarge = new MemoryStream(Incompressible(DiskMebibytes << 20));

            var refused = await Assert.ThrowsAsync<ObjectException>(
                () => store.PutObjectAsync(Key.FromText("image"), tooLarge));

            Assert.IsType<ReadOnly>(refused.Reply);
            Assert.IsType<Done>(await store.AskAsync(new Delete(small.Key)));
            await Eventually.HoldsAsync("writes resume", async () => await store.AskAsync(small) is Done, () => "");
        }
        finally
        {
            await system.Terminate();
        }
    }

    /// <summary>Writes until every group refuses and keeps refusing. The first refusals may end by themselves: a value
    /// is on disk twice until its node has dropped it from the Raft log.</summary>
    /// <returns>The keys that were written.</returns>
    private async Task<List<string>> FillAsync(TestNodes nodes, int valueBytes)
    {
        var (keys, next) = (new List<string>(), 0);
        var refusing = Stopwatch.StartNew();
        await Eventually.HoldsAsync("writes are refused", async () =>
        {
            var some = Enumerable.Range(0, 2_000_000 / valueBytes).Select(_ => $"{valueBytes}-{next++}").ToList();
            var answers = await Task.WhenAll(some.Select(key => PutAsync(key, Incompressible(valueBytes))));
            keys.AddRange(some.Where((_, at) => answers[at] == HttpStatusCode.NoContent));
            if (answers.Any(answer => answer != HttpStatusCode.InsufficientStorage))
            {
                refusing.Restart();
                return false;
            }

            return (long)keys.Count * valueBytes > BytesThatKeepDisksFull || refusing.Elapsed > TimeToFreeSpace;
        }, () => nodes[0].Output);
        return keys;
    }

    private async Task EmptyAsync(TestNodes nodes, List<string> keys)
    {
        await Parallel.ForEachAsync(keys, new ParallelOptions { MaxDegreeOfParallelism = 32 }, async (key, token) =>
        {
            using var answer = await _http.DeleteAsync(new Uri($"/v1/kv/{key}", UriKind.Relative), token);
            Assert.Equal(HttpStatusCode.NoContent, answer.StatusCode);
        });
        await Eventually.HoldsAsync(
            "writes resume", async () => await PutAsync("after", [1]) == HttpStatusCode.NoContent, () => nodes[0].Output);
        await nodes.Status.WaitForAsync(
            nodes[0].Address, "no disk is full", status => !status.Nodes.Any(node => node.IsDiskFull));
    }

    private static byte[] Incompressible(int length)
    {
        var bytes = new byte[length];
        Random.Shared.NextBytes(bytes);
        return bytes;
    }

    private async Task<HttpStatusCode> PutAsync(string key, byte[] value)
    {
        using var request = new HttpRequestMessage(HttpMethod.Put, $"/v1/kv/{key}");
        request.Content = new ByteArrayContent(value);
        try
        {
            using var answer = await _http.SendAsync(request);
            return answer.StatusCode;
        }
        catch (HttpRequestException) when (value.Length > KvStoreObjects.PartBytes)
        {
            // A node that refuses an upload closes the connection, maybe while the body is still being sent.
            return HttpStatusCode.InsufficientStorage;
        }
    }

    private async Task<string> SendAsync(HttpStatusCode expected, string path, string body)
    {
        using var content = new StringContent(body);
        using var answer = await _http.PostAsync(new Uri(path, UriKind.Relative), content);
        var text = await answer.Content.ReadAsStringAsync();
        Assert.True(answer.StatusCode == expected, $"{path} {body}: {answer.StatusCode} {text}");
        return text;
    }
}
