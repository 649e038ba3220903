# Has the projects below $work restore without a network. Our packages come from $work/feed, and all others from where
# the checkout has restored them. That folder is a source as well as a fallback, because a fallback serves only exact
# versions, and the checkout may have got a later one than a package asks for.
known=$(dotnet nuget locals global-packages --list | sed 's/^global-packages: //')
cat > "$work/nuget.config" <<END
<configuration>
  <packageSources><clear /><add key="feed" value="$work/feed" /><add key="known" value="$known" /></packageSources>
  <fallbackPackageFolders><add key="known" value="$known" /></fallbackPackageFolders>
</configuration>
END
