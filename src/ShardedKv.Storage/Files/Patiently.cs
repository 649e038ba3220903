using System.Diagnostics;

namespace ShardedKv.Storage.Files;

/// <summary>File operations that wait while another program holds the file. On Windows, virus scanners and indexers
/// open each new file for a moment, and until they close it, it can be neither renamed, replaced nor deleted.</summary>
internal static class Patiently
{
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20);

    public static void Delete(string file) => Run(() => File.Delete(file));

    public static void Move(string from, string to, bool overwrite)
    {
        try
        {
            Run(() => File.Move(from, to, overwrite));
        }
        catch (UnauthorizedAccessException denied) when (OperatingSystem.IsWindows())
        {
            throw new UnauthorizedAccessException(
                $"'{to}' cannot be replaced. Another program has it open, or this user may not change it.", denied);
        }
    }

    public static void DeleteDirectory(string path, bool recursive = false) =>
        Run(() => Directory.Delete(path, recursive));

    public static void MoveDirectory(string from, string to) => Run(() => Directory.Move(from, to));

    /// <summary>Unlike a rename, an opening that is denied does not point to a held file, and fails at once.</summary>
    public static T Open<T>(Func<T> open)
    {
        T opened = default!;
        Repeat(() => opened = open(), failure => failure is not UnauthorizedAccessException && MayBeHeld(failure));
        return opened;
    }

    /// <param name="operation">It must be safe to repeat after a failure.</param>
    public static void Run(Action operation) => Repeat(operation, MayBeHeld);

    private static void Repeat(Action operation, Predicate<Exception> mayPass)
    {
        Stopwatch? waited = null;
        while (true)
        {
            try
            {
                operation();
                return;
            }
            catch (Exception failure) when (mayPass(failure) && (waited ??= Stopwatch.StartNew()).Elapsed < WaitMax)
            {
                Thread.Sleep(Pause);
            }
        }
    }

    /// <summary>Windows reports a held target, or a held file in a directory, as if rights were missing.</summary>
    private static bool MayBeHeld(Exception failure)
    {
        const ushort denied = 5, inUse = 32, locked = 33, notEmpty = 145, deletePending = 303, mapped = 1224;
        return OperatingSystem.IsWindows() && failure switch
        {
            IOException => (ushort)failure.HResult is denied or inUse or locked or notEmpty or deletePending or mapped,
            _ => failure is UnauthorizedAccessException or StoreException { MayBeHeldFile: true },
        };
    }
}
