using Akka.Actor;
using Akka.Hosting;
using Akka.Persistence;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using ShardedKv.Core.Entities;
using ShardedKv.Core.Requests;
using ShardedKv.TestKit;

namespace ShardedKv.Persistence.Tests;

public sealed class HostingTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task A_persistent_actor_survives_a_lost_reply_and_recovers_in_another_host()
    {
        var store = new KvTestRegion();
        for (var run = 0; run < 2; run++)
        {
            using var host = new HostBuilder().ConfigureServices(services =>
                services.AddAkka("shop", akka => akka.WithShardedKvPersistence(options => options.Store = store))).Build();
            await host.StartAsync();
            var system = host.Services.GetRequiredService<ActorSystem>();
            var counter = system.ActorOf(Props.Create<Counter>());
            store.LoseNextAnswer(request => request is WriteEntities);

            Assert.Equal(5 * (run + 1), await counter.Ask<int>(5, Patience));
            Assert.Equal(0, store.PlannedAnswers);
            await host.StopAsync();
        }
    }

    private sealed class Counter : ReceivePersistentActor
    {
        private int _total;

        public Counter()
        {
            Recover<int>(added => _total += added);
            Command<int>(add => Persist(add, added => Sender.Tell(_total += added)));
        }

        public override string PersistenceId => "counter";
    }
}
