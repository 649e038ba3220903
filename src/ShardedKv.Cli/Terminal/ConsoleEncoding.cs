using System.Text;

namespace ShardedKv.Cli.Terminal;

/// <summary>Makes the output UTF-8 on Windows too. There .NET would use the console's code page, even for JSON in a
/// file, and write a question mark for most characters.</summary>
internal static class ConsoleEncoding
{
    private static readonly UTF8Encoding Utf8 = new(encoderShouldEmitUTF8Identifier: false);

    public static void UseUtf8()
    {
        if (!OperatingSystem.IsWindows())
        {
            return;
        }

        if (!(Console.IsOutputRedirected && Console.IsErrorRedirected)
            && Console.OutputEncoding is var before && before.CodePage != Utf8.CodePage)
        {
            // The code page belongs to the window, and would outlast this process.
            TrySet(Utf8);
            AppDomain.CurrentDomain.ProcessExit += (_, _) => TrySet(before);
        }

        Console.SetOut(new StreamWriter(Console.OpenStandardOutput(), Utf8) { AutoFlush = true });
        Console.SetError(new StreamWriter(Console.OpenStandardError(), Utf8) { AutoFlush = true });
    }

    private static void TrySet(Encoding encoding)
    {
        try
        {
            Console.OutputEncoding = encoding;
        }
        catch (IOException)
        {
            // The window has been closed.
        }
    }
}
