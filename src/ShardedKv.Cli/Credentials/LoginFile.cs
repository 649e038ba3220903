using System.Diagnostics;
using System.Text.Json;
using ShardedKv.Cli.Files;
using ShardedKv.Cli.Options;
using ShardedKv.Cli.Terminal;
using ShardedKv.Storage.Files;

namespace ShardedKv.Cli.Credentials;

/// <summary>The file with the user's saved logins. A failure is a <see cref="UsageException"/>.</summary>
/// <param name="path">Null if the user has no configuration directory.</param>
internal sealed class LoginFile(string? path)
{
    public const string Variable = "SKV_CREDENTIALS";

    /// <summary>How long to wait for another skv that is changing the file.</summary>
    private static readonly TimeSpan LockTimeMax = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan LockInterval = TimeSpan.FromMilliseconds(20);

    public static LoginFile OfUser()
    {
        if (PathOptions.FromEnvironment(Variable) is { } given)
        {
            return new LoginFile(given);
        }

        var directory = Environment.GetFolderPath(
            Environment.SpecialFolder.ApplicationData, Environment.SpecialFolderOption.DoNotVerify);
        return new LoginFile(directory.Length == 0 ? null : Path.Combine(directory, "skv", "credentials.json"));
    }

    /// <returns>Null unless one login covers all addresses, because its token could go to any of them.</returns>
    public SavedLogin? Find(IReadOnlyList<Uri> addresses) => Find(Read(), addresses);

    /// <summary>Replaces the earlier logins to the same cluster.</summary>
    public void Save(SavedLogin login) => Change(logins =>
    {
        logins.RemoveAll(earlier => login.Addresses.Any(address => earlier.Covers(new Uri(address))));
        logins.Add(login);
    });

    public void RemoveToken(IReadOnlyList<Uri> addresses) => Change(logins => Find(logins, addresses)?.Token = null);

    /// <summary>A cluster that announces the address of another cluster does not displace the login there.</summary>
    private static SavedLogin? Find(List<SavedLogin> logins, IReadOnlyList<Uri> addresses) =>
        logins.Where(login => addresses.All(login.Covers)).MaxBy(login => addresses.Count(login.WasGiven));

    private List<SavedLogin> Read()
    {
        try
        {
            var text = File.Exists(path) ? File.ReadAllText(path) : "";
            return string.IsNullOrWhiteSpace(text)
                ? []
                : [.. (JsonSerializer.Deserialize(text, SavedLoginContext.Default.ListSavedLogin) ?? [])
                    .OfType<SavedLogin>()];
        }
        catch (JsonException)
        {
            throw new UsageException($"The saved logins in {path} are damaged. Delete the file, and log in again.");
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new UsageException(
                $"The saved logins cannot be read: {failure.Message} {Variable} can name another file.");
        }
    }

    private void Change(Action<List<SavedLogin>> change)
    {
        if (path is null)
        {
            throw new UsageException($"There is no home directory to save the login in. Name a file in {Variable}.");
        }

        // Replacing a device such as /dev/null would break it for every other program.
        if (!OperatingSystem.IsWindows() && UnixFiles.StatusOf(path) is { IsRegularFile: false })
        {
            throw new UsageException($"{path} is not a regular file. Name another one in {Variable}.");
        }

        try
        {
            var file = File.Exists(path) ? File.ResolveLinkTarget(Path.GetFullPath(path), true)?.FullName : null;
            using var held = Lock($"{file ?? path}.lock");
            var logins = Read();
            change(logins);
            PrivateFile.Write(file ?? path, JsonSerializer.Serialize(logins, SavedLoginContext.Default.ListSavedLogin));
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new UsageException(
                $"The saved logins cannot be written: {failure.Message} {Variable} can name another file.",
                ExitCode.Failed);
        }
    }

    private static FileStream Lock(string file)
    {
        var waited = Stopwatch.StartNew();
        while (true)
        {
            try
            {
                return PrivateFile.Open(file, FileMode.OpenOrCreate);
            }
            catch (IOException) when (File.Exists(file) && waited.Elapsed < LockTimeMax)
            {
                Thread.Sleep(LockInterval);
            }
        }
    }
}
