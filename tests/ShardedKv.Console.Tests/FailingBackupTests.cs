using static Microsoft.Playwright.Assertions;

namespace ShardedKv.Console.Tests;

public sealed class FailingBackupTests(FailingBackupTests.BlockedTarget console)
    : IClassFixture<FailingBackupTests.BlockedTarget>
{
    [SkippableFact]
    public async Task A_backup_that_fails_is_shown_with_its_node_and_reason()
    {
        await using var page = await console.OpenAsync("n1", "#backups");

        await Expect(page.Region("Last failure")).ToContainTextAsync("on n1: ");

        await Expect(page.Region("Last failure")).ToContainTextAsync("not-a-folder");
        await Expect(page.Main.Locator(".verdict")).ToContainTextAsync("✕ The target cannot be read");
        await page.Link("Overview").ClickAsync();
        await page.SaysAsync("Backups: The target cannot be read");
    }

    public sealed class BlockedTarget : ConsoleCluster
    {
        protected override string[] Options()
        {
            var file = Path.Combine(Directory.CreateDirectory(Folder.Sub("target")).FullName, "not-a-folder");
            File.WriteAllText(file, "");
            var target = $"sharded-kv.backup.target=\"{file.Replace('\\', '/')}\"";
            return ["--nodes", "1", "--shards", "2", "--set", target];
        }
    }
}
