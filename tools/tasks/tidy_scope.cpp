// A plugin for clang-tidy that spares it the work whose findings it would throw away. Version 14 parses and checks all
// of the standard library, GoogleTest and the rest: that is most of its time.
//
// With BOWLINE_TIDY_ALONE in the environment, only the given file is checked, and the bodies in libraries' templates
// are not read either. Those in our headers are, since they too can lack an include.
#include <cstdlib>
#include <memory>
#include <string>
#include <vector>

#include <clang/AST/ASTConsumer.h>
#include <clang/AST/ASTContext.h>
#include <clang/Basic/SourceManager.h>
#include <clang/Frontend/CompilerInstance.h>
#include <clang/Frontend/FrontendPluginRegistry.h>

namespace {

class OwnDeclarations : public clang::ASTConsumer {
public:
    explicit OwnDeclarations(const clang::SourceManager& sources) : sources_(sources) {}

private:
    // A library's templates instantiate ours and call our functions, so a batch reads those too.
    bool shouldSkipFunctionBody(clang::Decl* function) override {
        return sources_.isInSystemHeader(function->getLocation()) && (alone_ || !function->isTemplated());
    }

    void HandleTranslationUnit(clang::ASTContext& context) override {
        std::vector<clang::Decl*> own;
        for (clang::Decl* declaration : context.getTranslationUnitDecl()->noload_decls()) {
            const clang::SourceLocation place = declaration->getLocation();
            if (alone_ ? sources_.isInMainFile(place) : !sources_.isInSystemHeader(place)) {
                own.push_back(declaration);
            }
        }
        context.setTraversalScope(own);
    }

    const clang::SourceManager& sources_;
    const bool alone_ = std::getenv("BOWLINE_TIDY_ALONE") != nullptr;
};

class Plugin : public clang::PluginASTAction {
    std::unique_ptr<clang::ASTConsumer> CreateASTConsumer(clang::CompilerInstance& compiler, llvm::StringRef) override {
        compiler.getFrontendOpts().SkipFunctionBodies = true;  // only those that the consumer agrees to
        return std::make_unique<OwnDeclarations>(compiler.getSourceManager());
    }
    bool ParseArgs(const clang::CompilerInstance&, const std::vector<std::string>&) override { return true; }
    ActionType getActionType() override { return AddBeforeMainAction; }
};

const clang::FrontendPluginRegistry::Add<Plugin> kRegistered("own-declarations", "check our own code only");

}  // namespace
