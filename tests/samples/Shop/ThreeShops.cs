using System.Diagnostics;

namespace Shop;

/// <summary>The shop as three processes on this machine, until Ctrl-C.</summary>
internal static class ThreeShops
{
    /// <summary>The project file names a folder beside itself, so that it does not matter where the shop is started.
    /// </summary>
    private static readonly string Data =
        Path.GetFullPath(Environment.GetEnvironmentVariable("ShopData") ?? (string)AppContext.GetData("ShopData")!);

    /// <param name="firstPort">Three ports for browsers, and the next three for Akka.Remote.</param>
    public static async Task RunAsync(int firstPort)
    {
        int[] ports = [firstPort, firstPort + 1, firstPort + 2];
        Process[] shops = [.. ports.Select(port => Start(port, ports))];
        AppDomain.CurrentDomain.ProcessExit += (_, _) => Array.ForEach(shops, shop => shop.Kill());

        // The shops get Ctrl-C, too, and end in order.
        Console.CancelKeyPress += (_, key) => key.Cancel = true;
        await Task.WhenAll(shops.Select(shop => shop.WaitForExitAsync()));
    }

    private static Process Start(int port, int[] all)
    {
        string[] settings =
        [
            $"--ContentRoot={AppContext.BaseDirectory}",
            $"--Urls=http://127.0.0.1:{port}",
            $"--Remote:Port={port + 3}",
            $"--Store:DataDirectory={Data}/{port}",
            $"--Store:Settings:node.http-address=127.0.0.1:{port}",
            $"--Store:Settings:backup.target={Data}/backups",
            "--Console=true",
            .. all.Select((other, number) => $"--Cluster:SeedNodes:{number}=akka.tcp://shop@127.0.0.1:{other + 3}"),
        ];
        return Process.Start(Environment.ProcessPath!, settings);
    }
}
