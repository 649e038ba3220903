using Akka.Actor;
using Akka.Hosting;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Hosting.Tests;

/// <summary>An instance is started while it is running already.</summary>
public sealed class SecondStartTests : IDisposable
{
    private readonly TestFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task A_port_is_not_shared_with_a_running_instance_and_is_free_as_soon_as_that_has_stopped()
    {
        int port;
        await using (var running = await StartAsync("first", port: 0))
        {
            port = ((ExtendedActorSystem)running.System).Provider.DefaultAddress.Port!.Value;

            // The other directory shows that the port is refused before the directory's lock is even tried.
            var failure = await Assert.ThrowsAnyAsync<Exception>(() => StartAsync("second", port));

            Assert.Contains("bind", $"{failure}", StringComparison.OrdinalIgnoreCase);
            Assert.IsType<Done>(await running.AskAsync(new Put(Key.FromText("cart/17"), "book"u8.ToArray())));
        }

        await using var restarted = await StartAsync("first", port);
        Assert.IsType<Found>(await restarted.AskAsync(new Get(Key.FromText("cart/17"))));
    }

    private Task<TestHost> StartAsync(string directory, int port) => TestHost.StartAsync(akka => akka
        .AddHocon(
            $$"""
            akka.loglevel = OFF
            akka.actor.provider = remote
            akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = {{port}} }
            """,
            HoconAddMode.Prepend)
        .WithShardedKv(options => options.DataDirectory = _folder[directory]));
}
