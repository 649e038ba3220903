using Akka.Actor;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ShardedKv.Hosting;

/// <summary>Runs the actor system as Akka.Hosting does, but starts the store before all other services, and stops the
/// system after them. The application's actors still start in the turn of <c>AddAkka</c>.</summary>
/// <remarks>A second service beside Akka.Hosting's could not delay the stop, because the host stops services one by
/// one. An application that has its own subclass of <see cref="AkkaHostedService"/> keeps that.</remarks>
internal sealed class StoreLifetime : AkkaHostedService, IHostedLifecycleService
{
    private readonly bool _runsSystem;
    private readonly TaskCompletionSource _servicesStopped = new(TaskCreationOptions.RunContinuationsAsynchronously);

    // WebApplicationFactory stops a host while its Run does so too, and each of them stops every service.
    private int _stopsUnderWay;

    private StoreLifetime(IServiceProvider services, AkkaConfigurationBuilder? builder)
        : base(
            builder!, services, services.GetRequiredService<ILogger<AkkaHostedService>>(),
            services.GetService<IHostApplicationLifetime>()) => _runsSystem = builder is not null;

    /// <summary>Takes the place of Akka.Hosting's service, or keeps a later <c>AddAkka</c> from adding it.</summary>
    public static void AddTo(IServiceCollection services)
    {
        services.TryAddSingleton<HostStart>();

        // AddAkka adds no service if there is one whose factory has this type.
        var ours = ServiceDescriptor.Singleton<IHostedService, AkkaHostedService>(provider => new StoreLifetime(
            provider, services.Any(IsSubclass) ? null : provider.GetService<AkkaConfigurationBuilder>()));
        if (services.FirstOrDefault(service => TypeOf(service) == typeof(AkkaHostedService)) is { } present)
        {
            services[services.IndexOf(present)] = ours;
        }
        else
        {
            services.Add(ours);
        }
    }

    public Task StartingAsync(CancellationToken cancellationToken)
    {
        ServiceProvider.GetRequiredService<HostStart>().Begin();
        if (_runsSystem)
        {
            StoreSetup.Start(ServiceProvider.GetRequiredService<ActorSystem>());
        }

        return Task.CompletedTask;
    }

    public override Task StartAsync(CancellationToken cancellationToken) =>
        _runsSystem ? base.StartAsync(cancellationToken) : Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken)
    {
        Interlocked.Increment(ref _stopsUnderWay);
        return Task.CompletedTask;
    }

    public override Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public async Task StoppedAsync(CancellationToken cancellationToken)
    {
        if (Interlocked.Decrement(ref _stopsUnderWay) <= 0)
        {
            _servicesStopped.TrySetResult();
        }

        if (_runsSystem)
        {
            await _servicesStopped.Task.WaitAsync(cancellationToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await base.StopAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    private static bool IsSubclass(ServiceDescriptor service) =>
        TypeOf(service)?.IsSubclassOf(typeof(AkkaHostedService)) == true;

    private static Type? TypeOf(ServiceDescriptor service) =>
        service.ServiceType != typeof(IHostedService) || service.IsKeyedService ? null
        : service.ImplementationType ?? service.ImplementationFactory?.GetType().GenericTypeArguments[1];
}
