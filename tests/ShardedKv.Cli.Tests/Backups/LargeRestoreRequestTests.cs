using System.Collections.Concurrent;
using System.Net;
using ShardedKv.Backups.Restoring;
using ShardedKv.Core.Operations;
using ShardedKv.Core.Requests;
using ShardedKv.Testing.Servers;

namespace ShardedKv.Cli.Tests.Backups;

/// <summary>A restore into an empty cluster sends large requests.</summary>
public sealed class LargeRestoreRequestTests : IDisposable
{
    private const int Keys = 300;
    private const int Kibibyte = 1024;

    private readonly BackupFolder _folder = new();
    private readonly Requests _requests = new();

    public void Dispose()
    {
        _folder.Dispose();
        _requests.Dispose();
    }

    [Fact]
    public async Task Requests_grow_and_go_into_the_log_whole()
    {
        await using var target = await StoreInProcess.StartAsync(1);
        var partBytes = new List<int>();
        target.Instead = request =>
        {
            partBytes.AddRange(request is Restore part ? [Core.Requests.RestoreCodec.Encode(part).Length] : []);
            return null;
        };

        await RestoreAsync(target);

        Assert.InRange(_requests.Sizes.Max(), Restore.BytesMax + 1, RestoreRequestSize.BytesMax);
        Assert.InRange(partBytes.Max(), Restore.BytesMax + 1, int.MaxValue);
    }

    [Theory, InlineData(HttpStatusCode.BadRequest), InlineData(HttpStatusCode.RequestEntityTooLarge)]
    public async Task After_a_large_request_is_refused_only_small_ones_are_sent(HttpStatusCode status)
    {
        await using var target = await StoreInProcess.StartAsync(1);
        _requests.RefusalOfLarge = status;

        await RestoreAsync(target);

        Assert.Single(_requests.Sizes, size => size > Restore.BytesMax);
    }

    [Fact]
    public async Task A_value_that_is_too_large_for_a_proxy_is_reported_with_the_remedy()
    {
        await using var target = await StoreInProcess.StartAsync(1);
        _requests.RefusalOfLarge = HttpStatusCode.RequestEntityTooLarge;

        var failure = await Assert.ThrowsAsync<BackupException>(() => RestoreAsync(target, lastValueBytes: 100_000));

        Assert.Matches(@"incomplete.* request of 100\d{3} bytes .* run the same command again", failure.Message);
    }

    [Fact]
    public async Task The_rows_from_a_part_that_the_store_was_too_busy_for_are_sent_again()
    {
        await using var target = await StoreInProcess.StartAsync(1);
        var parts = 0;
        target.Instead = request => request is Restore && ++parts % 5 == 0 ? new Busy(TimeSpan.Zero) : null;

        await RestoreAsync(target);

        Assert.Equal(new string('v', 10_000), target.Text($"k{Keys - 1:d3}").Split('@')[0]);
    }

    [Fact]
    public async Task A_cluster_that_is_in_use_gets_small_requests()
    {
        await using var target = await StoreInProcess.StartAsync(1);
        target.Put("mine", "mine");

        await RestoreAsync(target, overwrite: true);

        Assert.InRange(_requests.Sizes.Max(), 1, Restore.BytesMax);
    }

    [Fact]
    public void The_size_doubles_after_a_quick_answer_and_halves_after_a_slow_one()
    {
        var size = new RestoreRequestSize(mayGrow: true);
        var sizes = new List<int>();

        foreach (var seconds in (double[])[0.1, 0.1, 1.5, 0.1, 0.1, 3, 3, 3, 3])
        {
            size.Answered(size.Bytes - 500, TimeSpan.FromSeconds(seconds));
            sizes.Add(size.Bytes / Kibibyte);
        }

        Assert.Equal([128, 256, 256, 512, 896, 512, 256, 128, 64], sizes);
    }

    [Fact]
    public void A_quick_answer_to_a_few_rows_says_nothing_about_large_requests()
    {
        var size = new RestoreRequestSize(mayGrow: true);

        size.Answered(Kibibyte, TimeSpan.Zero);

        Assert.Equal(RestoreRequestSize.BytesMin, size.Bytes);
    }

    private async Task RestoreAsync(StoreInProcess target, bool overwrite = false, int lastValueBytes = 10_000)
    {
        await using var source = await StoreInProcess.StartAsync(1);
        for (var n = 0; n < Keys; n++)
        {
            source.Put($"k{n:d3}", new string('v', n == Keys - 1 ? lastValueBytes : 10_000));
        }

        await _folder.BackUpAsync(source, "b");
        _folder.Handler = _requests;
        var result = await _folder.RestoreAsync(target, "b", overwrite);
        Assert.Equal((Keys, 0), (result.Rows, result.Different.Length));
    }

    private sealed class Requests() : DelegatingHandler(new SocketsHttpHandler { UseProxy = false })
    {
        public ConcurrentQueue<long> Sizes { get; } = [];

        /// <summary>What a proxy answers.</summary>
        public HttpStatusCode? RefusalOfLarge { get; set; }

        protected override Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request, CancellationToken cancellation)
        {
            var size = request.Content?.Headers.ContentLength ?? 0;
            Sizes.Enqueue(size);
            return size > Restore.BytesMax && RefusalOfLarge is { } status
                ? Task.FromResult(new HttpResponseMessage(status))
                : base.SendAsync(request, cancellation);
        }
    }
}
