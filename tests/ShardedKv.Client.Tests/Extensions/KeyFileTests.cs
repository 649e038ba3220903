using System.Text;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.Extensions.DependencyInjection;
using ShardedKv.Core.Requests;
using ShardedKv.TestKit;

namespace ShardedKv.Client.Tests.Extensions;

/// <summary>An application has protected a cookie with a key file, which is then copied into the store.</summary>
public sealed class KeyFileTests : IDisposable
{
    private readonly TestFolder _folder = new();
    private readonly KvTestRegion _store = new();
    private readonly string _cookie;
    private readonly string _file;

    public KeyFileTests()
    {
        _cookie = ProtectorOf(ring => ring.PersistKeysToFileSystem(new DirectoryInfo(_folder.Path))).Protect("alice");
        _file = Directory.GetFiles(_folder.Path).Single();
    }

    [Fact]
    public async Task A_file_can_be_copied_as_it_is_even_twice()
    {
        await _store.PutAsync("data-protection/key.xml", await File.ReadAllBytesAsync(_file));
        await _store.PutAsync("data-protection/again", await File.ReadAllBytesAsync(_file));

        Assert.Equal("alice", Migrated().Unprotect(_cookie));
    }

    [Theory]
    [InlineData("utf-8", "\uFEFF"), InlineData("utf-8", "\r\n"), InlineData("utf-8", "\uFEFF\uFEFF")]
    [InlineData("utf-16", "\uFEFF"), InlineData("utf-16BE", "\uFEFF")]
    public async Task A_file_that_an_editor_has_converted_is_read(string encoding, string start)
    {
        var text = start + (await File.ReadAllTextAsync(_file)).ReplaceLineEndings("\r\n") + "\r\n\r\n";

        await _store.PutAsync("data-protection/key.xml", Encoding.GetEncoding(encoding).GetBytes(text));

        Assert.Equal("alice", Migrated().Unprotect(_cookie));
    }

    [Theory, InlineData(""), InlineData("notes"), InlineData("<revocation version="), InlineData("<key>\u00ff</key>")]
    public async Task A_value_that_is_not_xml_is_named_and_its_removal_needs_no_restart(string value)
    {
        await _store.PutAsync("data-protection/key.xml", await File.ReadAllBytesAsync(_file));
        await _store.PutAsync("data-protection/stray", Encoding.Latin1.GetBytes(value));
        var protector = Migrated();

        var failure = Assert.ThrowsAny<Exception>(() => protector.Unprotect(_cookie));
        await _store.DeleteAsync("data-protection/stray");

        Assert.Contains("the value of 'data-protection/stray' is not XML", $"{failure}", StringComparison.Ordinal);
        Assert.Equal("alice", protector.Unprotect(_cookie));
    }

    public void Dispose() => _folder.Dispose();

    private IDataProtector Migrated() => ProtectorOf(ring => ring.PersistKeysToShardedKv());

    private IDataProtector ProtectorOf(Action<IDataProtectionBuilder> persist)
    {
        var services = new ServiceCollection().AddSingleton<IKvStore>(_store);
        persist(services.AddDataProtection().SetApplicationName("shop"));
        return services.BuildServiceProvider().GetDataProtector("cookies");
    }
}
