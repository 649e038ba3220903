using System.Diagnostics;
using System.Net.NetworkInformation;
using System.Runtime.InteropServices;

namespace Starter.Web_App;

/// <summary>Runs the application as three processes on this machine, and restarts any that ends.</summary>
internal static class ThreeInstances
{
    private static readonly int[] Numbers = [1, 2, 3];
    private static readonly TimeSpan RestartPause = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan StopTimeMax = TimeSpan.FromSeconds(3);

    /// <param name="arguments">Further arguments for each instance.</param>
    public static async Task<int> RunAsync(string[] arguments)
    {
        var listeners = IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners();
        if (listeners.FirstOrDefault(used => used.Port is (>= 5081 and <= 5083) or (>= 9081 and <= 9083)) is { } taken)
        {
            Console.WriteLine($"The port {taken.Port} is in use. Is the application running already?");
            return 1;
        }

        using var stop = new CancellationTokenSource();
        using var kill = new CancellationTokenSource();

        // Ctrl-C reaches the instances too. When all leave together, the last one waits in vain for a successor. It is
        // killed, which loses no acknowledged event.
        using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, signal => Stop(signal, StopTimeMax));
        using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, signal => Stop(signal, default));
        var runs = Numbers.Select(number => KeepRunningAsync(number, arguments, stop.Token, kill.Token));
        return (await Task.WhenAll(runs)).Contains(false) ? 1 : 0;

        void Stop(PosixSignalContext signal, TimeSpan killAfter)
        {
            signal.Cancel = true;
            stop.Cancel();
            kill.CancelAfter(killAfter);
        }
    }

    /// <returns>False if the instance could not start.</returns>
    private static async Task<bool> KeepRunningAsync(
        int number, string[] arguments, CancellationToken stop, CancellationToken kill)
    {
        var start = new ProcessStartInfo(Environment.ProcessPath!, [.. SettingsOf(number), .. arguments])
        {
            RedirectStandardOutput = true,
        };
        var hasEverStarted = false;
        while (!stop.IsCancellationRequested)
        {
            using (var instance = Process.Start(start)!)
            using (kill.Register(instance.Kill))
            {
                Console.WriteLine($"Instance {number} is process {instance.Id}, at http://127.0.0.1:508{number}");
                while (await instance.StandardOutput.ReadLineAsync() is { } line)
                {
                    hasEverStarted |= line.Contains("Application started");
                    Console.WriteLine($"[{number}] {line}");
                }

                await instance.WaitForExitAsync();
            }

            if (stop.IsCancellationRequested)
            {
                break;
            }

            if (!hasEverStarted)
            {
                Console.WriteLine($"Instance {number} could not start. The lines above say why.");
                return false;
            }

            Console.WriteLine($"Instance {number} has ended, and starts again in {RestartPause.TotalSeconds} s.");
            await Task.Delay(RestartPause, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return true;
    }

    private static string[] SettingsOf(int number) =>
    [
        "--Environment=Development",
        $"--Urls=http://127.0.0.1:508{number}",
        $"--Remote:Port=908{number}",
        .. Numbers.Select(seed => $"--Cluster:SeedNodes:{seed}=akka.tcp://app@127.0.0.1:908{seed}"),
        $"--Store:NodeName=n{number}",
        $"--Store:DataDirectory=~/.sharded-kv/Starter.Web-App-PROJECT-ID/three/n{number}",
        $"--Store:Bootstrap:Total={Numbers.Length}",
        $"--Store:Settings:node.http-address=http://127.0.0.1:508{number}/store",
    ];
}
