using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Starter.Web_App;

/// <summary>Runs the application as three processes on this machine, and restarts any that ends.</summary>
internal static class ThreeInstances
{
    private static readonly int[] Numbers = [1, 2, 3];
    private static readonly TimeSpan RestartPause = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan StopTimeMax = TimeSpan.FromSeconds(15);

    /// <param name="arguments">Further arguments for each instance.</param>
    public static async Task<int> RunAsync(string[] arguments)
    {
        using var stop = new CancellationTokenSource();
        using var kill = new CancellationTokenSource();

        // Ctrl-C reaches the instances too, and they stop in order.
        using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, signal => Stop(signal, StopTimeMax));
        using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, signal => Stop(signal, default));
        await Task.WhenAll(Numbers.Select(number => KeepRunningAsync(number, arguments, stop.Token, kill.Token)));
        return 0;

        void Stop(PosixSignalContext signal, TimeSpan killAfter)
        {
            signal.Cancel = true;
            stop.Cancel();
            kill.CancelAfter(killAfter);
        }
    }

    private static async Task KeepRunningAsync(
        int number, string[] arguments, CancellationToken stop, CancellationToken kill)
    {
        while (!stop.IsCancellationRequested)
        {
            using (var instance = Process.Start(Environment.ProcessPath!, [.. SettingsOf(number), .. arguments]))
            using (kill.Register(instance.Kill))
            {
                Console.WriteLine($"Instance {number} is process {instance.Id}, at http://127.0.0.1:500{number}");
                await instance.WaitForExitAsync();
            }

            if (!stop.IsCancellationRequested)
            {
                Console.WriteLine($"Instance {number} has ended, and starts again in {RestartPause.TotalSeconds} s.");
                await Task.Delay(RestartPause, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    private static string[] SettingsOf(int number) =>
    [
        "--Environment=Development",
        $"--Urls=http://127.0.0.1:500{number}",
        $"--Remote:Port=908{number}",
        .. Numbers.Select(seed => $"--Cluster:SeedNodes:{seed}=akka.tcp://app@127.0.0.1:908{seed}"),
        $"--Store:NodeName=n{number}",
        $"--Store:DataDirectory=data/three/n{number}",
        $"--Store:Bootstrap:Total={Numbers.Length}",
        $"--Store:Settings:node.http-address=http://127.0.0.1:500{number}/store",
    ];
}
