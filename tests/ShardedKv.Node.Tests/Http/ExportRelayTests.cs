using System.Net;
using ShardedKv.Actors.Exports;
using ShardedKv.Node.Tests.Fakes;
using ShardedKv.Storage.Files;
using ShardedKv.Testing.Servers;

namespace ShardedKv.Node.Tests.Http;

/// <summary>A node is asked for a shard that another node has.</summary>
public sealed class ExportRelayTests : IDisposable
{
    private const string Export = "/v1/shards/0/export";

    private readonly HttpClient _http = new(new SocketsHttpHandler { AllowAutoRedirect = false, UseProxy = false });

    public void Dispose() => _http.Dispose();

    [Theory]
    [InlineData(Serving.StandAlone), InlineData(Serving.MappedHttp2)]
    public async Task The_export_is_passed_through_from_the_leader_that_a_follower_names(Serving serving)
    {
        using var shard = new StoredShard();
        shard.Put("a", new string('a', 900_000));
        await using var leader = await ServedDoor.StartAsync();
        leader.Door.Export = _ => new ExportAnswer.Ready(() => shard.Open(shard.Export(), new MemoryStream()));
        await using var follower = await PointingToAsync(leader.Address);
        await using var asked = await PointingToAsync(follower.Address, serving);

        var export = await _http.GetByteArrayAsync(new Uri(asked.Address, Export));
        using var head = await _http.SendAsync(new(HttpMethod.Head, new Uri(asked.Address, Export)));

        Assert.Equal(shard.Export().Pieces().SelectMany(piece => piece), export);
        Assert.Equal(HttpStatusCode.OK, head.StatusCode);
    }

    [Fact]
    public async Task The_lack_of_room_on_the_other_node_is_passed_on()
    {
        await using var leader = await ServedDoor.StartAsync();
        var full = new StoreException(StoreFailure.DiskFull, "store.db", "full", new IOException("n2 needs room."));
        leader.Door.Export = _ => new ExportAnswer.Ready(() => throw full);
        await using var asked = await PointingToAsync(leader.Address);

        using var answer = await _http.GetAsync(new Uri(asked.Address, Export));

        Assert.Equal(HttpStatusCode.ServiceUnavailable, answer.StatusCode);
        Assert.Contains("now. n2 needs room.", await answer.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Nodes_that_name_each_other_end_in_a_redirect()
    {
        await using var one = await ServedDoor.StartAsync();
        await using var other = await PointingToAsync(one.Address);
        one.Door.Export = _ => new ExportAnswer.Elsewhere(other.Address.Authority);

        using var answer = await _http.GetAsync(new Uri(one.Address, Export));

        Assert.Equal(new Uri(other.Address, Export), answer.Headers.Location);
    }

    [Theory]
    [InlineData("401 Unauthorized", 307), InlineData("200 OK\r\nContent-Type: text/html", 307)]
    [InlineData("503 Service Unavailable", 503)]
    public async Task A_refusal_or_a_foreign_page_is_not_passed_off_as_an_export(string answered, int status)
    {
        using var other = new ScriptedServer($"HTTP/1.1 {answered}\r\nContent-Length: 0\r\n\r\n");
        await using var asked = await PointingToAsync(other.Address);
        _http.DefaultRequestHeaders.Authorization = new("Bearer", "4711");

        using var answer = await _http.GetAsync(new Uri(asked.Address, Export));

        Assert.Equal(status, (int)answer.StatusCode);
        Assert.Contains("Authorization: Bearer 4711", other.Received, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_export_that_the_other_node_breaks_off_is_broken_off()
    {
        using var other = new ScriptedServer(
            "HTTP/1.1 200 OK\r\nContent-Type: application/octet-stream\r\nContent-Length: 100\r\n\r\nskvshard");
        await using var asked = await PointingToAsync(other.Address);

        await Assert.ThrowsAsync<HttpRequestException>(() => _http.GetByteArrayAsync(new Uri(asked.Address, Export)));
    }

    private static async Task<ServedDoor> PointingToAsync(Uri other, Serving serving = Serving.StandAlone)
    {
        var served = await ServedDoor.StartAsync(serving);
        served.Door.Export = _ => new ExportAnswer.Elsewhere(other.ToString());
        return served;
    }
}
