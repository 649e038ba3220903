using System.Threading.Channels;
using Akka.Actor;
using Akka.Actor.Dsl;
using Akka.Event;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using ShardedKv.Core.Requests;

namespace ShardedKv.Hosting.Tests;

public sealed class CollectionWarningTests
{
    [Fact]
    public async Task A_release_that_changes_the_function_of_an_index_warns_at_its_start_and_rebuilds_it_after_a_drop()
    {
        using var folder = new TestFolder();
        var warnings = Channel.CreateUnbounded<string>();
        var exact = new KvCollection<string>("users", new KvIndex<string, string>("mail", mail => mail));
        await using (var host = await StartAsync(exact))
        {
            await exact.PutAsync(host.Services.GetRequiredService<IKvStore>(), "dave", "Dave@example.com");
        }

        var byMail = new KvIndex<string, string>("mail", mail => mail.ToLowerInvariant());
        var lower = new KvCollection<string>("users", byMail);
        await using var next = await StartAsync(lower);

        using var patience = new CancellationTokenSource(TestHost.Patience);
        Assert.Matches("'mail' of 'users'.*'dave'", await warnings.Reader.ReadAllAsync(patience.Token)
            .FirstAsync(line => line.Contains("'users'", StringComparison.Ordinal)));

        // The lookup's timeout is shorter than the time between two regular builds.
        var store = next.Services.GetRequiredService<IKvStore>();
        await lower.DropIndexAsync(store, "mail");
        Assert.Equal(1, await lower.CountAsync(store, byMail.Is("dave@example.com")));

        Task<TestHost> StartAsync(KvCollection<string> users) => TestHost.StartAsync(
            akka => akka
                .AddHocon("akka.loglevel = WARNING", HoconAddMode.Prepend)
                .WithActors((system, _) => system.EventStream.Subscribe(system.ActorOf(Listen), typeof(Warning)))
                .WithShardedKv(options => options.DataDirectory = folder["n1"])
                .WithCollection(users),
            services => services.AddShardedKvStore());

        void Listen(IActorDsl actor) =>
            actor.Receive<Warning>((line, _) => warnings.Writer.TryWrite($"{line.Message}"));
    }
}
