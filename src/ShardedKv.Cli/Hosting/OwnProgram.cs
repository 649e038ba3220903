using System.Diagnostics;

namespace ShardedKv.Cli.Hosting;

/// <summary>Starts this program again in another process.</summary>
internal static class OwnProgram
{
    public static ProcessStartInfo With(IEnumerable<string> arguments)
    {
        var program = Environment.ProcessPath!;

        // Under "dotnet skv.dll" this process's program is dotnet itself.
        var isHosted = Path.GetFileNameWithoutExtension(program) == "dotnet";
        var all = isHosted ? arguments.Prepend(typeof(OwnProgram).Assembly.Location) : arguments;
        return new ProcessStartInfo(program, all) { UseShellExecute = false };
    }
}
