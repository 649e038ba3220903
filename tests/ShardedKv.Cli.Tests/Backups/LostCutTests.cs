using System.Net;
using System.Net.Http.Headers;
using System.Net.Http.Json;
using ShardedKv.Backups.Single;
using ShardedKv.Cli.Backups;
using ShardedKv.Core.Operations;
using ShardedKv.Testing.Servers;

namespace ShardedKv.Cli.Tests.Backups;

/// <summary>A node loses its part of a backup's cut.</summary>
public sealed class LostCutTests : IDisposable
{
    private const int Shards = 3;

    private readonly BackupFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task The_backup_starts_again_and_takes_every_shard_from_the_new_cut()
    {
        using var cuts = new Cuts(lost: 2);

        var manifest = await BackUpAsync(cuts);

        Assert.Equal((20, true), (manifest.Keys, manifest.Consistent));
        Assert.Equal([3, 3, 3], cuts.LastExported);
    }

    [Fact]
    public async Task The_backup_gives_up_after_ten_cuts_and_leaves_no_manifest()
    {
        using var cuts = new Cuts(lost: int.MaxValue);

        var failure = await Assert.ThrowsAsync<BackupException>(() => BackUpAsync(cuts));

        Assert.Equal((BackupFailure.Unavailable, 10), (failure.Failure, cuts.Taken));
        Assert.False(File.Exists(Path.Combine(_folder.Sub("b"), BackupManifest.FileName)));
    }

    [Fact]
    public async Task A_proxy_that_allows_no_POST_leads_to_a_backup_shard_by_shard()
    {
        using var cuts = new Cuts(lost: 0) { IsForbidden = true };

        var manifest = await BackUpAsync(cuts);

        Assert.Equal((20, false), (manifest.Keys, manifest.Consistent));
    }

    private async Task<BackupManifest> BackUpAsync(Cuts cuts)
    {
        await using var source = await StoreInProcess.StartAsync(Shards);
        StoreRows.Fill(source, 20);
        using var cluster = new ClusterClient(new([source.Address]) { Handler = cuts }, TimeSpan.FromSeconds(20));
        return await _folder.BackUpAsync(cluster, "b");
    }

    /// <summary>Numbers cuts from 1 for a store that has none, and loses the last shard of the first ones.</summary>
    private sealed class Cuts(int lost) : DelegatingHandler(new SocketsHttpHandler { UseProxy = false })
    {
        public bool IsForbidden { get; init; }

        public int Taken { get; private set; }

        /// <summary>The cut that each shard was last asked for with.</summary>
        public int[] LastExported { get; } = new int[Shards];

        protected override Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request, CancellationToken cancellationToken)
        {
            var target = request.RequestUri!;
            if (target.AbsolutePath == "/v1/cuts")
            {
                var cut = $"{++Taken}";
                return IsForbidden
                    ? Answer(HttpStatusCode.MethodNotAllowed, "Only GET is allowed.")
                    : Answer(HttpStatusCode.OK,
                        new { shards = Enumerable.Range(0, Shards).Select(shard => new { shard, cut }) });
            }

            if (target.Query.Split("?cut=") is ["", var number])
            {
                var shard = int.Parse(target.Segments[^2].TrimEnd('/'), provider: null);
                LastExported[shard] = int.Parse(number, provider: null);
                if (shard == Shards - 1 && LastExported[shard] <= lost)
                {
                    return Answer(HttpStatusCode.Gone,
                        new { type = "urn:sharded-kv:problem:cut-gone", title = "Gone", detail = "It is gone." });
                }

                request.RequestUri = new Uri(target.GetLeftPart(UriPartial.Path));
            }

            return base.SendAsync(request, cancellationToken);
        }

        private static Task<HttpResponseMessage> Answer(HttpStatusCode status, object body)
        {
            var type =
                new MediaTypeHeaderValue(status == HttpStatusCode.OK ? "application/json" : "application/problem+json");
            return Task.FromResult(new HttpResponseMessage(status) { Content = JsonContent.Create(body, type) });
        }
    }
}
