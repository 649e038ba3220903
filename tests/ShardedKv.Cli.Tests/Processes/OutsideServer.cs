using System.Diagnostics;
using System.Net;
using System.Net.Sockets;

namespace ShardedKv.Cli.Tests.Processes;

/// <summary>Another project's server, which runs for one test.</summary>
internal sealed class OutsideServer(Process process) : IDisposable
{
    private static readonly TimeSpan StartTimeMax = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20);

    /// <returns>Null if it is not installed.</returns>
    public static string? Find(string program) => $"{Environment.GetEnvironmentVariable("PATH")}:/usr/sbin"
        .Split(':').Select(folder => Path.Combine(folder, program)).FirstOrDefault(File.Exists);

    /// <summary>Returns once the port takes connections.</summary>
    public static async Task<OutsideServer> StartAsync(string program, int port, params string[] arguments)
    {
        Skip.IfNot(OperatingSystem.IsLinux(), $"it needs {program} of Linux");
        var process = Process.Start(new ProcessStartInfo(program, arguments) { RedirectStandardError = true })!;
        var log = process.StandardError.ReadToEndAsync();
        var server = new OutsideServer(process);
        var time = Stopwatch.StartNew();
        while (!process.HasExited && time.Elapsed < StartTimeMax)
        {
            try
            {
                using var client = new TcpClient();
                await client.ConnectAsync(IPAddress.Loopback, port);
                return server;
            }
            catch (SocketException)
            {
                await Task.Delay(Pause);
            }
        }

        process.Kill();
        throw new InvalidOperationException($"{program} does not listen on port {port}: {await log}");
    }

    public void Dispose()
    {
        process.Kill();
        process.WaitForExit();
        process.Dispose();
    }
}
