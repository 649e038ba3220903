using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using ShardedKv.Core.Requests;

namespace ShardedKv.Hosting.Tests;

public sealed class OneCallTests
{
    private const string Replaced = "AddAkka was called after AddShardedKv";

    [Theory]
    [InlineData("", "DeadlineScheduler")]
    [InlineData("akka.scheduler.implementation = Akka.Actor.HashedWheelTimerScheduler", "HashedWheelTimerScheduler")]
    public async Task The_store_brings_its_scheduler_unless_the_application_has_chosen_one(string hocon, string used)
    {
        using var folder = new TestFolder();

        await using var host = await TestHost.StartAsync(akka => akka
            .WithShardedKv(options => options.DataDirectory = folder["data"])
            .AddHocon($"{hocon}\nakka.loglevel = OFF", HoconAddMode.Prepend));

        Assert.Equal(used, host.System.Scheduler.GetType().Name);
    }

    [Fact]
    public async Task One_call_starts_a_node_before_the_applications_actors_and_makes_it_injectable()
    {
        using var folder = new TestFolder();
        var hasRegion = false;
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddShardedKv(
            "shop",
            options => options.DataDirectory = folder["data"],
            akka => akka.WithActors((_, registry) => hasRegion = registry.TryGet<ShardedKvRegion>(out var _)));
        using var host = builder.Build();
        await host.StartAsync();

        var store = host.Services.GetRequiredService<IKvStore>().WithTimeout(TimeSpan.FromMinutes(1));
        var count = await store.IncrementAsync("starts");
        await host.StopAsync();

        Assert.Equal((1, true), (count, hasRegion));
    }

    [Fact]
    public void A_second_actor_system_is_refused()
    {
        var services = new ServiceCollection().AddAkka("shop", _ => { });

        var refusal = Assert.Throws<InvalidOperationException>(() => services.AddShardedKv("shop"));

        Assert.Contains("WithShardedKv", refusal.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true, true), InlineData(true, false), InlineData(false, true), InlineData(false, false)]
    public void A_second_node_or_client_is_refused(bool isFirstNode, bool isSecondNode)
    {
        var akka = Add(new AkkaConfigurationBuilder(new ServiceCollection(), "shop"), isFirstNode);

        var refusal = Assert.Throws<InvalidOperationException>(() => Add(akka, isSecondNode));

        Assert.Contains("Make a single call with all options", refusal.Message, StringComparison.Ordinal);

        static AkkaConfigurationBuilder Add(AkkaConfigurationBuilder akka, bool isNode) =>
            isNode ? akka.WithShardedKv() : akka.WithShardedKvClient();
    }

    [Fact]
    public async Task A_later_actor_system_without_a_store_fails_the_start()
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddShardedKv("shop").AddAkka("shop", _ => { });
        using var host = builder.Build();

        var refusal = await Record.ExceptionAsync(() => host.StartAsync());
        await host.StopAsync();

        Assert.StartsWith(Replaced, Assert.IsType<InvalidOperationException>(refusal).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_later_actor_system_with_a_store_starts_with_a_warning()
    {
        var (builder, log) = (Host.CreateEmptyApplicationBuilder(null), new WarningLog());
        builder.Services.AddSingleton<ILogger<ReplacedSystemCheck>>(log).AddShardedKv("shop").AddAkka(
            "shop", akka => akka.WithActors((system, registry) => registry.Register<ShardedKvRegion>(system.DeadLetters)));
        using var host = builder.Build();

        await host.StartAsync();
        await host.StopAsync();

        Assert.StartsWith(Replaced, Assert.Single(log.Lines), StringComparison.Ordinal);
    }

    /// <summary>If this ever changes, <c>WithShardedKv</c> can register the store's services by itself.</summary>
    [Fact]
    public void Akka_Hosting_runs_its_callback_only_after_the_services_have_been_built()
    {
        var wasCalled = false;

        using var provider = new ServiceCollection().AddAkka("shop", _ => wasCalled = true).BuildServiceProvider();

        Assert.False(wasCalled);
    }

    private sealed class WarningLog : ILogger<ReplacedSystemCheck>
    {
        public List<string> Lines { get; } = [];

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter) => Lines.Add(formatter(state, exception));
    }
}
