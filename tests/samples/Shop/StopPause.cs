namespace Shop;

/// <summary>Keeps the web server open for a while after SIGTERM, until the load balancer has stopped sending customers.
/// </summary>
/// <remarks>A preStop hook would do that too, but the store would not learn of the stop meanwhile. The next pod could
/// then become ready by counting on this one.</remarks>
internal sealed class StopPause(IConfiguration settings) : BackgroundService, IHostedLifecycleService
{
    public Task StoppingAsync(CancellationToken cancellationToken) =>
        Task.Delay(settings.GetValue<TimeSpan>("StopPause"), CancellationToken.None);

    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    protected override Task ExecuteAsync(CancellationToken stoppingToken) => Task.CompletedTask;
}
